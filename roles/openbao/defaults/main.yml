---
openbao_secret: ""
openbao_secrets_previous: []
