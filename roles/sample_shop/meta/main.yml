---
galaxy_info:
  standalone: false
  description: The variables of the sample shop
dependencies: []
