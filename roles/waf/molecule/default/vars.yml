---
services:
  - {name: shop, number: 1, image: none, port: 80, routes: [{path: /v1/, retries: 0}],
     waf: {mode: block, openapi: sample_shop/openapi.json, ignore: [code]}}
  - {name: watched, number: 2, image: none, port: 80, routes: [{path: /watched/, retries: 0}], waf: report}
# Nothing listens there, so the edge answers 503 to each request that passes.
topology_addresses: >-
  {{ dict(groups['all'] | zip(groups['all'] | map('extract', hostvars, 'address')))
  | combine({'app1': '127.0.0.2', 'app2': '127.0.0.3'}) }}
