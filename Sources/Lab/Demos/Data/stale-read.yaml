title: A stale read
summary: A price changes in one region. Who still reads the old one?
regions: [us-east-1, eu-west-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: A ring costs 10. Raise the price in us-east-1.
  - {in: us-east-1, sql: "UPDATE shop SET price = 12 WHERE id = 'ring'", expect: ok}
  - say: us-east-1 acknowledged the write. The change waits on the link.
  - say: Read the price in both regions, with strongly consistent reads.
  - {in: us-east-1, sql: "SELECT price FROM shop WHERE id = 'ring'", expect: {price: 12}}
  - {in: eu-west-1, sql: "SELECT price FROM shop WHERE id = 'ring'", expect: {price: 10}}
  - say: >-
      us-east-1 returns 12, and eu-west-1 returns 10. A strongly consistent read is current only
      for its own region's writes.
  - say: Deliver the pending change.
  - deliver: all
  - {in: eu-west-1, sql: "SELECT price FROM shop WHERE id = 'ring'", expect: {price: 12}}
  - say: eu-west-1 returns 12. The time until this delivery is the replication lag.
next:
  up --detach: three regions
  load: a table with traffic
  fault slow us-east-1 eu-west-1 --latency 1s: slow one link
  lag: replication lag
