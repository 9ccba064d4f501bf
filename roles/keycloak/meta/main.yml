---
galaxy_info:
  standalone: false
  description: Keycloak, for sign-up, login and access tokens
dependencies:
  - role: topology
