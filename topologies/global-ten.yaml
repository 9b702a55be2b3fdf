# Ten regions on five continents, three nodes each: thirty node processes, ninety directed links.
# Needs about 2 GB of memory. docs/reference/topology.md lists every key; topologies/three-regions.yaml shows
# most of them.

regions:
  - us-east-1         # Virginia
  - us-west-2         # Oregon
  - ca-central-1      # Montreal
  - sa-east-1         # São Paulo
  - eu-west-1         # Ireland
  - eu-central-1      # Frankfurt
  - ap-south-1        # Mumbai
  - ap-southeast-1    # Singapore
  - ap-southeast-2    # Sydney
  - ap-northeast-1    # Tokyo

replication-factor: 3

network:
  latency: aws
