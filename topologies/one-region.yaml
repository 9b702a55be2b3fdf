# One region of three nodes in three zones: replication and failover within a region.
# docs/reference/topology.md lists every key; topologies/three-regions.yaml shows most of them.

regions:
  - us-east-1

replication-factor: 3

# One-way latency between zones. AWS zones are 0.1 to 1.5 ms apart.
# network:
#   zones: 0.5ms
