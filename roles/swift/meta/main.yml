---
galaxy_info:
  standalone: false
  description: Buckets with the S3 API, stored by OpenStack Swift
dependencies:
  - role: topology
