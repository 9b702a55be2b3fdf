# Two regions of one node each, and a DAX cluster of three nodes before each of them.
# Writes that arrive from the other region do not touch a cache: docs/how-to/dax.md shows what follows.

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
