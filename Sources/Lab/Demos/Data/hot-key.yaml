title: A hot key
summary: One key takes most writes, and a split does not spread them.
regions: [us-east-1]
nodes: 3
steps:
  - say: Send 100 writes per second to 1,000 keys, and wait until the nodes have measured them.
  - load: {rate: 100/s, reads: 0%}
  - {show: ring, key: load-hot, until: {writes: "> 50", hottest: "< 33"}}
  - say: The partitions share the writes, because hashing spreads the keys.
  - say: One item becomes popular. Send 90% of the writes to the key load-hot.
  - load: {rate: 100/s, reads: 0%, hot-key: 90%}
  - {show: ring, key: load-hot, until: {writes: "> 50", hottest: "> 80"}}
  - say: All of its writes go through one leader.
  - say: Split the hot partition. Does that spread the load?
  - do: partition split atoll-load --at load-hot
  - {show: ring, key: load-hot, until: {writes: "> 50", hottest: "> 80"}}
  - load: stop
  - say: No. An item cannot be split, so spread its writes over several keys.
next:
  up one-region --detach: three nodes
  load --hot-key 90: traffic with a hot key
  ring: the load of each partition
