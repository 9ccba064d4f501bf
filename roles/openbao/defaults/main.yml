---
openbao_program: ""

openbao_secret: ""
openbao_secrets_previous: []
