title: A stale index
summary: A query of a global index misses an acknowledged write.
regions: 1
number: price
actions:
  orders-of:
    - dynamodb: Query
      request:
        IndexName: by-customer
        KeyConditionExpression: customer = :name
        ExpressionAttributeValues: {":name": {S: $orders-of}}
      select: $it.body.Count
      log: "{in} Query {orders-of}, count → {it}"
setup:
  - prepare: {}
    definition:
      AttributeDefinitions:
        - {AttributeName: id, AttributeType: S}
        - {AttributeName: customer, AttributeType: S}
      GlobalSecondaryIndexes:
        - IndexName: by-customer
          KeySchema: [{AttributeName: customer, KeyType: HASH}]
          Projection: {ProjectionType: ALL}
readings: {in the table: {count: $table}, in the index: {orders-of: ada}}
steps:
  - text: Pause the index by-customer, and store an order for Ada.
    button: Store the order
    run:
      - fault: pause-index {table} --region {a}
      - {put: {order-1: 10}, with: {customer: {S: ada}}}
      - pending: 1
    result: The write is acknowledged. Its index entry waits in {a}.
  - text: List Ada's orders, as her order page would.
    button: Query the index
    run:
      - {count: $table, is: 1, as: stored}
      - {orders-of: ada, is: 0, as: found}
    mark: {reading: in the index, in: $a, text: stale}
    result: >-
      The table has {stored} order, and the query finds {found}. A global index has no strongly
      consistent reads.
  - text: Deliver the pending change to the index.
    button: Deliver it
    pendingLeft: 0
    run:
      - deliver-all: $table
      - {orders-of: ada, is: 1, waits: true, as: found}
    result: The query finds {found} order. To read your own write, get it from the table by its key.
next:
  up one-region --detach: three nodes
  table create orders.json: your table, with an index
  fault pause-index orders: then write an item to it
  pending: list pending index updates
  deliver --next: apply one change
