---
galaxy_info:
  standalone: false
  description: Container registry on loopback, and the images that it holds
dependencies:
  - role: topology
