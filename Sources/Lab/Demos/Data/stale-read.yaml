title: A stale read
summary: A price changes in one region. Who still reads the old one?
number: price
setup: [prepare: {ring: 10}]
readings: {price: {get: ring}}
diagram: [ring]
steps:
  - text: >-
      A ring costs 10. Pause replication, to see it in slow motion, and raise the price in {a}.
    button: Set the price to 12
    run:
      - fault: pause-replication {a} {b} --table {table}
      - put: {ring: 12}
      - pending: 1
    result: "{a} acknowledged the write. The change waits on the link."
  - text: Read the price in both regions, with strongly consistent reads.
    button: Read both
    run:
      - {get: ring, is: 12, as: new}
      - {get: ring, in: $b, is: 10, as: old}
    mark: {reading: price, in: $b, text: stale}
    result: >-
      {a} returns {new}, and {b} returns {old}. A strongly consistent read is current only for its
      own region's writes.
  - text: Deliver the pending change.
    button: Deliver it
    pendingLeft: 0
    run:
      - deliver-all: $table
      - {get: ring, in: $b, is: 12, waits: true, as: price}
    result: "{b} returns {price}. The time until this delivery is the replication lag."
next:
  up --detach: three regions
  load: a table with traffic
  fault slow us-east-1 eu-west-1 --latency 1s: slow one link
  lag: replication lag
