---
argument_specs:
  main:
    short_description: The cache of the edge (Varnish)
    description:
      - Runs on the edge hosts while a route has C(cache), or C(topology_cached_buckets) names a bucket.
    options:
      edge_cache_size_mb:
        description: Disk space for cached responses on each edge host, in MiB. One response can take an eighth of it.
        type: int
        default: 512
