# Two regions of one node each, for small machines and quick tests of replication between regions.
# With one replica in each region, a node that is down takes its whole region down.
# docs/reference/topology.md lists every key; topologies/three-regions.yaml shows most of them.

regions:
  - name: us-east-1
    nodes: 1
  - name: eu-west-1
    nodes: 1

replication-factor: 1

network:
  latency: aws
