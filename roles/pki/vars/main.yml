---
__pki_packages: [python3-cryptography, openssl]
__pki_program_dir: /usr/local/lib/freehold/certificates
# Every hour, and at least eight times before a certificate that is due expires.
__pki_look_seconds: "{{ [(topology_certificate_renew_days | float * 86400 / 8) | int + 1, 3600] | min }}"
__pki_rules:
  - that: topology_certificate_renew_days | float > 0
    msg: >-
      topology_certificate_renew_days must be more than 0 (it is {{ topology_certificate_renew_days }}). Otherwise
      certificates expire before they are renewed.
  - that: topology_state_dir | length > 0
    msg: >-
      topology_state_dir is empty. Set it to a folder on the controller, which will hold this environment's CA. In the
      lab, `freehold up` sets it.
  - that: topology_certificate_renew_days | float < topology_certificate_days | float
    msg: >-
      topology_certificate_renew_days must be less than topology_certificate_days, {{ topology_certificate_days }} (it
      is {{ topology_certificate_renew_days }}). Otherwise every run renews every certificate.
__pki_authority: "{{ topology_state_dir }}/pki/ca.crt"
