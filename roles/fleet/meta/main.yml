---
galaxy_info:
  standalone: false
  description: Create and remove hosts with a provider, the lab or AWS
dependencies: []
