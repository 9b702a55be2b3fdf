title: Lose a region
summary: A region fails with writes that arrive only after its recovery.
regions: [us-east-1, eu-west-1]
tables: [{name: orders, key: id}]
setup:
  - "INSERT INTO orders VALUE {'id': 'order-1'}"
steps:
  - say: us-east-1 takes two more orders.
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': 'order-2'}", expect: ok}
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': 'order-3'}", expect: ok}
  - say: Both orders are acknowledged, and not yet replicated.
  - say: us-east-1 loses power, and customers fail over to eu-west-1.
  - fault: region-down us-east-1 --shape dead
  - {in: eu-west-1, sql: "SELECT id FROM orders", expect: 1 item}
  - {in: eu-west-1, sql: "INSERT INTO orders VALUE {'id': 'order-4'}", expect: ok}
  - say: >-
      eu-west-1 had 1 of 3 acknowledged orders, and has taken a fourth. The missing orders are the
      RPO.
  - say: us-east-1 recovers.
  - heal: all
  - deliver: all
  - {in: eu-west-1, sql: "SELECT id FROM orders", expect: 4 items}
  - say: >-
      Both regions have all 4 orders. Resubmitting the missing ones in eu-west-1 would have created
      duplicates.
next:
  run lose-a-region: as an experiment
  up --detach: or by hand
  load --failover: clients that can move
  fault region-down us-east-1 --shape silent: no responses
  heal --all: see the RTO and RPO
