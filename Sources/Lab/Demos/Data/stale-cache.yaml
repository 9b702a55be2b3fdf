title: A stale cache
summary: The table has the new price, and another region's cache the old.
regions: [us-east-1, eu-west-1]
dax: {nodes: 1}
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: >-
      A ring costs 10, and eu-west-1 reads that through its DAX cache. Then us-east-1 sets 12,
      through its own cache.
  - call: GetItem
    in: eu-west-1
    via: dax
    request: {TableName: shop, Key: {id: {S: ring}}}
    until: {price: 10}
  - call: PutItem
    in: us-east-1
    via: dax
    request: {TableName: shop, Item: {id: {S: ring}, price: {N: "12"}}}
    until: ok
  - deliver: all
  - call: GetItem
    in: eu-west-1
    via: dax
    request: {TableName: shop, Key: {id: {S: ring}}}
    expect: {price: 10}
  - say: >-
      The table in eu-west-1 has 12, but its cache returns 10: replication bypasses DAX. Customers
      who fail over read the old price until the TTL expires.
  - say: Flush the cache in eu-west-1, as a step of your failover.
  - do: dax flush eu-west-1
  - call: GetItem
    in: eu-west-1
    via: dax
    request: {TableName: shop, Key: {id: {S: ring}}}
    until: {price: 12}
  - say: >-
      The cache returns 12. AWS has no flush operation: there, use a short TTL or strongly
      consistent reads.
next:
  run stale-cache: as an experiment
  up cached --detach: two regions with caches
  dax: the caches and their hits
  dax flush: a step of your failover
