# Two regions of one node each, with a three-node DAX cluster in each region.
# Replicated writes do not invalidate the cache; see docs/how-to/dax.md.

regions:
  - name: us-east-1
    nodes: 1
  - name: eu-west-1
    nodes: 1

replication-factor: 1

dax:
  nodes: 3
  item-ttl: 5m
  query-ttl: 5m
  memory: 64MB
