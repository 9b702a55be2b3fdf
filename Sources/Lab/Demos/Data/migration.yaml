title: A migration
summary: "Move to a new table: dual writes, backfill, cutover and rollback."
regions: [us-east-1, eu-west-1]
replication: none
tables: [{name: orders, key: id}]
setup:
  - "INSERT INTO orders VALUE {'id': '1'}"
steps:
  - say: The new table begins as a restore of the old one. Meanwhile a second order arrives.
  - call: UpdateContinuousBackups
    in: us-east-1
    request:
      TableName: orders
      PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true}
  - call: RestoreTableToPointInTime
    in: us-east-1
    request: {SourceTableName: orders, TargetTableName: sales, UseLatestRestorableTime: true}
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': '2'}", expect: ok}
  - call: UpdateTable
    in: us-east-1
    request: {TableName: sales, ReplicaUpdates: [{Create: {RegionName: eu-west-1}}]}
  - {in: eu-west-1, sql: "SELECT id FROM sales", until: 1 item}
  - say: The new table, sales, has 1 order in both regions.
  - say: Write each new order to both tables, and compare the tables before you switch.
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': '3'}", expect: ok}
  - {in: us-east-1, sql: "INSERT INTO sales VALUE {'id': '3'}", expect: ok}
  - {in: eu-west-1, sql: "SELECT id FROM orders", until: 3 items}
  - {in: eu-west-1, sql: "SELECT id FROM sales", until: 2 items}
  - say: "1 order differs: it came after the restore, and before the dual writes."
  - say: Copy what is missing, and compare again.
  - {in: us-east-1, sql: "INSERT INTO sales VALUE {'id': '2'}", expect: ok}
  - {in: eu-west-1, sql: "SELECT id FROM sales", until: 3 items}
  - say: No order differs, so reads can switch.
  - say: >-
      Read from the new table, and keep writing to both. Then suppose that it has a problem, and
      read from the old one again.
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': '4'}", expect: ok}
  - {in: us-east-1, sql: "INSERT INTO sales VALUE {'id': '4'}", expect: ok}
  - {in: eu-west-1, sql: "SELECT id FROM sales", until: 4 items}
  - {in: eu-west-1, sql: "SELECT id FROM orders", until: 4 items}
  - say: The old table has all 4 orders. A rollback is safe as long as both tables are written.
next:
  run migration: experiment
  up --detach: or by hand
  load: traffic
  backup on atoll-load: enable PITR
  backup restore atoll-load --to now --with-replicas: a copy
