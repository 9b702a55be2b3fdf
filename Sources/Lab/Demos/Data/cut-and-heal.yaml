title: Cut and heal
summary: The link is cut, both sides take orders, and nothing is lost.
regions: [us-east-1, eu-west-1]
tables: [{name: orders, key: id}]
steps:
  - say: Cut the link. Both regions keep taking orders, and each order is a separate item.
  - fault: partition us-east-1 eu-west-1
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': 'order-1'}", expect: ok}
  - {in: us-east-1, sql: "INSERT INTO orders VALUE {'id': 'order-2'}", expect: ok}
  - {in: eu-west-1, sql: "INSERT INTO orders VALUE {'id': 'order-3'}", expect: ok}
  - say: Each region knows only its own orders. The changes are queued on disk.
  - say: Heal the link.
  - heal: all
  - deliver: all
  - {in: us-east-1, sql: "SELECT id FROM orders", expect: 3 items}
  - {in: eu-west-1, sql: "SELECT id FROM orders", expect: 3 items}
  - say: Both regions have all 3 orders. Nothing was lost, because no item was written on both sides.
next:
  run cut-and-heal: as an experiment
  up --detach: three regions
  load: write in all of them
  fault partition us-east-1 eu-west-1: cut a link
  lag: see pending writes
  heal --all: restore the link
  diff --wait 40s: check convergence
