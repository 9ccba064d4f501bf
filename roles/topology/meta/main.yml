---
galaxy_info:
  standalone: false
  description: Addresses, endpoints and the access matrix that roles share
# The default application, for inventories that do not set topology_application. Nothing else in the core names it.
# Inventories also use and override its variables, so they must be the defaults of a role that every play loads.
dependencies:
  - role: sample_shop
