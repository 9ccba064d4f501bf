---
edge_cache_size_mb: 512
