title: A bad deployment
summary: A bad write replicates, and a point-in-time restore undoes it.
second: restored
number: rings
setup:
  - prepare: {order-1: 1, order-2: 1, order-3: 1}
  - enable-pitr: $table
readings: {rings: {sum: $table}, restored: {sum: $second}}
steps:
  - text: >-
      There are three orders of one ring each, and point-in-time recovery (PITR) is on. A bug in {a}
      sets them all to 0.
    button: Deploy the bug
    run:
      # The restore time is in milliseconds, so it must not share one with a write.
      - sleep: 5
      - {dynamodb: DescribeContinuousBackups, select: $it.body.ContinuousBackupsDescription}
      - {value: $it.PointInTimeRecoveryDescription.LatestRestorableDateTime, as: time}
      - sleep: 5
      - put: {order-1: 0, order-2: 0, order-3: 0}
      - {sum: $table, in: $b, is: 0, waits: true, as: rings}
    mark: {reading: rings, in: $b, text: corrupted}
    result: "{b} has {rings} rings too. A replica is not a backup."
  - text: A fourth order arrives. Then restore the table to the time just before the deployment.
    button: Restore
    run:
      - put: {order-4: 1}
      - {sum: $table, in: $b, is: 1, waits: true, log: ""}
      - restore: {RestoreDateTime: $time}
      - {sum: $second, note: (restored), is: 3, as: rings}
    result: >-
      The restore is a new table, only in {a}. It has {rings} rings: switching now would lose the
      fourth order.
  - text: Add the replica again, and copy the orders that the restored table lacks.
    button: Replicate and copy
    run:
      - replicate: $second
      - backfill: $second
      - {sum: $second, in: $b, note: (restored), is: 4, waits: true, as: rings}
    result: >-
      {b} has all {rings} rings. Copying was enough for a new item; a valid update to a corrupted
      item needs manual repair.
next:
  run bad-deploy: as an experiment
  up --detach: or by hand
  load: a table with traffic
  backup on atoll-load: enable PITR
  backup restore atoll-load --to now: or to an earlier time
