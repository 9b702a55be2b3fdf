# The default topology of "pytest --atoll-like moto". The cluster adds other regions on first use.
regions:
  - {name: us-east-1, nodes: 1}
replication-factor: 1
any-region: true
