title: Two e-mails for one order
summary: One write appears in the stream of every region.
regions: [us-east-1, eu-west-1]
tables: [{name: orders, key: id, stream: true}]
steps:
  - say: >-
      Suppose that a trigger in each region mails the customer of every new order. Order a ring in
      us-east-1.
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': 'ring'}", expect: ok}
  - deliver: all
  - {show: stream, until: {records: 2}}
  - say: >-
      One order made 2 stream records, because a stream also has replicated changes. Each would send
      an e-mail.
  - say: Store the origin region in each order, and mail only from there. eu-west-1 sells a watch.
  - {in: eu-west-1, sql: "INSERT INTO orders VALUE {'id': 'watch', 'origin': 'eu-west-1'}", expect: ok}
  - deliver: all
  - {show: stream, until: {records: 4}}
  - say: >-
      Only 1 of the watch's 2 records is in its origin. If that region fails before sending, the
      e-mail waits until it recovers.
next:
  up --detach: three regions
  table create orders --key id: a global table
  trigger add orders --exec cat: a function
  trigger add orders --exec cat --region eu-west-1: and another
  sql "INSERT INTO orders VALUE {'id':'1'}": one order
  triggers: both process it
