---
waf_rules_dir: /usr/share/modsecurity-crs/rules
waf_max_text_bytes: 131072
waf_workers: 1
