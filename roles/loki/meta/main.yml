---
galaxy_info:
  standalone: false
  description: The previous name of the role victorialogs
dependencies: [victorialogs]
