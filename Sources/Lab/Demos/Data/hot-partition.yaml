title: A hot partition
summary: Writes to one key are throttled, and write sharding fixes it.
regions: [us-east-1]
partitions-per-table: 8
capacity: x0.01
steps:
  - say: >-
      Limits are scaled to 1% here, so a partition accepts 10 writes per second. Send 30 votes per
      second, all to one item.
  - load: {rate: 30/s, reads: 0%, hot-key: 100%, retries: 0}
  - {show: load, until: {served: "> 0", failed: "> 14"}}
  - say: The table could take them all, but one key lives in one partition.
  - say: Spread the same votes over many items.
  - load: {rate: 30/s, reads: 0%, retries: 0}
  - {show: load, until: {served: "> 25", failed: 0}}
  - load: stop
  - say: >-
      Nothing is throttled, because the items lie in several partitions. This is write sharding. The
      cost is that readers must sum the shards.
next:
  up throttled --detach: two regions with these limits
  load --reads 0 --hot-key 90: traffic with a hot key
  capacity: see the throttled requests
