title: A migration
summary: "Move to a new table: dual writes, backfill, cutover and rollback."
second: new
number: rings
actions:
  dual-write:
    - put: $dual-write
    - {put: $dual-write, table: $second, note: (new table)}
  # Counts the items that another table lacks or has with other values, once both have replicated.
  compare:
    - each: [$table, $compare]
      do: [count: $item, {count: $item, in: $b, is: $it, waits: true}]
      log: ""
    - {scan: $compare, as: copies}
    - {scan: $table, minus: $copies}
    - {value: $it.count(), log: "{in} Scan of both tables, differences → {it}"}
setup:
  - prepare: {order-1: 1, order-2: 1, order-3: 1}
  - enable-pitr: $table
readings: {old table: {count: $table}, new table: {count: $second}}
steps:
  - text: The new table begins as a restore of the old one. Meanwhile a fourth order arrives.
    button: Create the new table
    run:
      - restore: {UseLatestRestorableTime: true}
      - put: {order-4: 1}
      - replicate: $second
      - {count: $table, in: $b, is: 4, waits: true}
      - {count: $second, in: $b, note: (new table), is: 3, waits: true, as: orders}
    result: The new table has {orders} orders, in both regions.
  - text: Write each new order to both tables, and compare the tables before you switch.
    button: Start dual writes
    run:
      - dual-write: {order-5: 1}
      - {compare: $second, is: 1, as: orders}
    mark: {reading: new table, in: $a, text: "{orders} missing"}
    result: "{orders} order differs: it came after the restore, and before the dual writes."
  - text: Copy what is missing, and compare again.
    button: Backfill
    run:
      - backfill: $second
      - {compare: $second, is: 0, as: orders}
    result: "{orders} orders differ, so reads can switch."
  - text: >-
      Read from the new table, and keep writing to both. Then suppose that it has a problem, and
      read from the old one again.
    button: Cut over and roll back
    run:
      - dual-write: {order-6: 1}
      - {compare: $second, is: 0}
      - {count: $table, is: 6, as: orders}
    result: >-
      The old table has all {orders} orders. A rollback is safe as long as both tables are written.
next:
  run migration: experiment
  up --detach: or by hand
  load: traffic
  backup on atoll-load: enable PITR
  backup restore atoll-load --to now --with-replicas: a copy
