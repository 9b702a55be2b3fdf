# Five regions around the world, three nodes each: fifteen node processes.
# Enough for majority/minority network partitions, and for replication lag that differs by pair.
# docs/reference/topology.md lists every key; topologies/three-regions.yaml shows most of them.

regions:
  - us-east-1
  - us-west-2
  - eu-west-1
  - ap-northeast-1
  - sa-east-1

replication-factor: 3

network:
  latency: aws
