---
galaxy_info:
  standalone: false
  description: Podman, which pulls from the platform's registries only
dependencies:
  - role: topology
