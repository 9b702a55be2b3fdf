title: Strong or fast
summary: One outage with eventual (MREC) and strong (MRSC) consistency.
regions: [us-east-1, eu-west-1, ap-northeast-1]
replication: none
tables:
  - {name: mrec, key: id}
  - {name: mrsc, key: id, consistency: strong}
steps:
  - say: >-
      One table has eventual consistency (MREC), and the other strong consistency (MRSC). Both span
      three regions. Set a price of 10 in both.
  - {in: us-east-1, sql: "INSERT INTO mrec VALUE {'id': 'ring', 'price': 10}", expect: ok}
  - {in: us-east-1, sql: "INSERT INTO mrsc VALUE {'id': 'ring', 'price': 10}", expect: ok}
  - {in: eu-west-1, sql: "SELECT price FROM mrec WHERE id = 'ring'", until: {price: 10}}
  - say: The MREC write waited for no other region. The MRSC write waited for a second one.
  - say: >-
      Cut eu-west-1 off, and set 12 in us-east-1. Then read both tables in eu-west-1, with strongly
      consistent reads.
  - fault: partition eu-west-1 us-east-1
  - fault: partition eu-west-1 ap-northeast-1
  - {in: us-east-1, sql: "UPDATE mrec SET price = 12 WHERE id = 'ring'", expect: ok}
  - {in: us-east-1, sql: "UPDATE mrsc SET price = 12 WHERE id = 'ring'", until: ok}
  - {in: eu-west-1, sql: "SELECT price FROM mrec WHERE id = 'ring'", expect: {price: 10}}
  - {in: eu-west-1, sql: "SELECT price FROM mrsc WHERE id = 'ring'", expect: error}
  - say: >-
      The MREC table stays available in eu-west-1, and returns the stale 10. The MRSC table fails
      the read instead.
  - say: Heal the links.
  - heal: all
  - {in: eu-west-1, sql: "SELECT price FROM mrsc WHERE id = 'ring'", until: {price: 12}}
  - {in: eu-west-1, sql: "SELECT price FROM mrec WHERE id = 'ring'", until: {price: 12}}
  - say: >-
      Both tables return 12. Use MRSC for a balance, a lock or the last seat, and MREC to stay
      available.
next:
  run strong-or-fast: under load, with a report
  run strong-or-fast --seeds 1..20: twenty times, in virtual time
