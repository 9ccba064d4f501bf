---
argument_specs:
  main:
    short_description: The rule engine of the web application firewall (nginx, ModSecurity, OWASP Core Rule Set)
    description:
      - Runs on the edge hosts while a service has a C(waf). HAProxy sends it the requests that need an inspection.
    options:
      waf_rules_dir:
        description: Folder on the edge hosts with the rule files of version 3 of the Core Rule Set.
        type: str
        default: /usr/share/modsecurity-crs/rules
      waf_max_text_bytes:
        description: >-
          Maximum size of a body with JSON, XML or form fields, without uploaded files. Larger requests get a 413,
          because other requests wait while one is inspected.
        type: int
        default: 131072
      waf_workers:
        description: Number of processes on each edge host that inspect requests. Each can use one core.
        type: int
        default: 1
