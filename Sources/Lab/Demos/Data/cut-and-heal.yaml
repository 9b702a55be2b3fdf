title: Cut and heal
summary: The link is cut, both sides take orders, and nothing is lost.
affects: the link between {a} and {b}
number: rings
setup: [prepare: {}]
readings: {orders known: {count: $table}}
diagram: [order-1, order-2, order-3, order-4, order-5]
steps:
  - text: Cut the link. Both regions keep taking orders, and each order is a separate item.
    button: Cut and take orders
    run:
      - fault: partition {a} {b}
      - put: {order-1: 1, order-2: 1, order-3: 1}
      - {put: {order-4: 1, order-5: 1}, in: $b}
      - {count: $table, is: 3, as: here}
      - {count: $table, in: $b, is: 2, as: there}
    result: "{a} knows {here} orders, and {b} knows {there}. The changes are queued on disk."
  - text: Heal the link.
    button: Heal
    run:
      - heal: all
      - {count: $table, is: 5, waits: true}
      - {count: $table, in: $b, is: 5, waits: true, as: orders}
    result: Both regions have all {orders} orders.
  - text: Compare the regions item by item.
    button: Compare
    run:
      - {scan: $table, in: $b, as: copies}
      - {scan: $table, minus: $copies}
      - {value: $it.count(), is: 0, log: "items that differ → {it}", as: different}
    result: "{different} items differ. Nothing was lost, because no item was written on both sides."
next:
  run cut-and-heal: as an experiment
  up --detach: three regions
  load: write in all of them
  fault partition us-east-1 eu-west-1: cut a link
  lag: see pending writes
  heal --all: restore the link
  diff --wait 40s: check convergence
