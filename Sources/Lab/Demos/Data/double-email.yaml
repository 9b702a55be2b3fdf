title: Two e-mails for one order
summary: One write appears in the stream of every region.
number: price
actions:
  # Counts the records of an order in all regions' streams.
  records:
    - changes: $table
      select: "$it.kind=stream.key/id/S={records}.count()"
      log: stream records for {records} → {it}
setup:
  - prepare: {}
    definition: {StreamSpecification: {StreamEnabled: true, StreamViewType: NEW_AND_OLD_IMAGES}}
readings:
  stream records: {changes: $table, select: "$it.kind=stream.source={in}.count()"}
steps:
  - text: >-
      Suppose that a trigger in each region mails the customer of every new order. Pause the
      streams, to see their records, and order a ring in {a}.
    button: Order a ring
    run:
      - fault: pause-stream {table}
      - put: {ring: 10}
      - {records: ring, is: 2, waits: true, as: total}
    mark: {reading: stream records, in: $b, text: duplicate}
    result: >-
      One order made {total} stream records, because a stream also has replicated changes. Each
      would send an e-mail.
  - text: Store the origin region in each order, and mail only from there. {b} sells a watch.
    button: Order a watch
    run:
      - {put: {watch: 20}, in: $b, with: {origin: {S: $b}}}
      - {records: watch, is: 2, waits: true, as: total}
      - each: $regions
        do: [{changes: $table, select: "$it.kind=stream.source={item}.item/origin/S={item}"}]
        select: $it.id.count()
        is: 1
        log: records in their origin region → {it}
        as: mails
    result: >-
      {mails} of {total} records passes that filter. If its region fails before sending, the e-mail
      waits until it recovers.
next:
  up --detach: three regions
  table create orders --key id: a global table
  trigger add orders --exec cat: a function
  trigger add orders --exec cat --region eu-west-1: and another
  sql "INSERT INTO orders VALUE {'id':'1'}": one order
  triggers: both process it
