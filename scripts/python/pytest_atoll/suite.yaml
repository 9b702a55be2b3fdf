# The default topology of "pytest --atoll". The fixtures use the first three regions, as they do in
# three-regions. Existing suites often use the other two to test that regions have separate tables.
regions:
  - {name: us-east-1, nodes: 1}
  - {name: eu-west-1, nodes: 1}
  - {name: ap-northeast-1, nodes: 1}
  - {name: us-east-2, nodes: 1}
  - {name: us-west-2, nodes: 1}
replication-factor: 1
any-region: true
