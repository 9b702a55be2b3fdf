title: A bad deployment
summary: A bad write replicates, and a point-in-time restore undoes it.
regions: [us-east-1, eu-west-1]
replication: none
tables: [{name: orders, key: id}]
setup:
  - "INSERT INTO orders VALUE {'id': 'order-1', 'rings': 1}"
steps:
  - say: There is an order of one ring. Turn on point-in-time recovery (PITR), and note the time.
  - call: UpdateContinuousBackups
    in: us-east-1
    request:
      TableName: orders
      PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true}
  # The restore time is in milliseconds, so it must not share one with a write.
  - wait: 5ms
  - call: DescribeContinuousBackups
    in: us-east-1
    request: {TableName: orders}
    save:
      before: ContinuousBackupsDescription.PointInTimeRecoveryDescription.LatestRestorableDateTime
  - wait: 5ms
  - say: A bug in us-east-1 sets the order to 0.
  - {in: us-east-1, sql: "UPDATE orders SET rings = 0 WHERE id = 'order-1'", expect: ok}
  - {in: eu-west-1, sql: "SELECT rings FROM orders WHERE id = 'order-1'", until: {rings: 0}}
  - say: eu-west-1 has 0 rings too. A replica is not a backup.
  - say: A second order arrives. Then restore the table to the time before the deployment.
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': 'order-2', 'rings': 1}", expect: ok}
  - call: RestoreTableToPointInTime
    in: us-east-1
    request: {SourceTableName: orders, TargetTableName: restored, RestoreDateTime: $before}
  - {in: us-east-1, sql: "SELECT rings FROM restored", expect: rings=1}
  - say: The restore is a new table, only in us-east-1. Switching now would lose the second order.
  - say: Add the replica again, and copy the order that the restored table lacks.
  - call: UpdateTable
    in: us-east-1
    request: {TableName: restored, ReplicaUpdates: [{Create: {RegionName: eu-west-1}}]}
  - {in: us-east-1, sql: "INSERT INTO restored VALUE {'id': 'order-2', 'rings': 1}", expect: ok}
  - {in: eu-west-1, sql: "SELECT id FROM restored WHERE rings = 1", until: 2 items}
  - say: >-
      eu-west-1 has both rings. Copying was enough for a new item; a valid update to a corrupted
      item needs manual repair.
next:
  run bad-deploy: as an experiment
  up --detach: or by hand
  load: a table with traffic
  backup on atoll-load: enable PITR
  backup restore atoll-load --to now: or to an earlier time
