title: A stale index
summary: A query of a global index misses an acknowledged write.
regions: [us-east-1]
tables: [{name: orders, key: id, index: customer}]
steps:
  - say: Pause the index by-customer, and store an order for Ada.
  - fault: pause-index orders --region us-east-1
  - {sql: "INSERT INTO orders VALUE {'id': 'order-1', 'customer': 'Ada'}", expect: ok}
  - say: The write is acknowledged. Its index entry waits in us-east-1.
  - say: List Ada's orders, as her order page would.
  - sql: SELECT id FROM orders."by-customer" WHERE customer = 'Ada'
    expect: nothing
  - say: The table has 1 order, and the query finds 0. A global index has no strongly consistent reads.
  - say: Deliver the pending change to the index.
  - deliver: all
  - sql: SELECT id FROM orders."by-customer" WHERE customer = 'Ada'
    until: 1 item
  - say: The query finds 1 order. To read your own write, get it from the table by its key.
next:
  up one-region --detach: three nodes
  table create orders.json: your table, with an index
  fault pause-index orders: then write an item to it
  pending: list pending index updates
  deliver --next: apply one change
