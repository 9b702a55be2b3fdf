title: A stale cache
summary: The table has the new price, and another region's cache the old.
needs: dax
number: price
setup: [prepare: {ring: 10}]
readings: {table: {get: ring}, cache: {get: ring, cached: true}}
diagram: [ring]
steps:
  - text: >-
      A ring costs 10, and {b} reads that through its DAX cache. Then {a} sets 12, through its own
      cache.
    button: Set the price to 12
    run:
      - {get: ring, in: $b, cached: true, note: (DAX), is: 10, waits: true}
      - {put: {ring: 12}, cached: true, note: (DAX)}
      - {get: ring, in: $b, is: 12, waits: true, as: new}
      - {get: ring, in: $b, cached: true, note: (DAX), is: 10, as: old}
    mark: {reading: cache, in: $b, text: stale}
    result: >-
      The table in {b} has {new}, but its cache returns {old}: replication bypasses DAX. Customers
      who fail over to {b} read the old price until the TTL expires.
  - text: Flush this table from the cache in {b}, as a step of your failover.
    button: Flush the cache
    run:
      - http: POST /v1/dax/flush
        body: {table: $table, region: $b}
        log: "{b} DAX nodes flushed → {it.flushed.count()}"
      - {get: ring, in: $b, cached: true, note: (DAX), is: 12, as: price}
    result: >-
      The cache returns {price}. AWS has no flush operation: there, use a short TTL or strongly
      consistent reads.
next:
  run stale-cache: as an experiment
  up cached --detach: two regions with caches
  dax: the caches and their hits
  dax flush: a step of your failover
