regions: [{name: us-east-1, nodes: 1}, {name: eu-west-1, nodes: 1}]
replication-factor: 1
partitions-per-table: 1
