# Three regions on three continents, three nodes each: what `atoll up` starts without a name.
#
# Copy this file, change what you like, and start it with `atoll up ./mine.yaml`.
# `atoll topology check mine.yaml` reports every mistake; docs/reference/topology.md lists every key.
# Settings behind a `#` are examples; take the `#` away to use them.

# The cluster's name, also of its folder under .atoll/. Default: the file's name.
# name: three-regions

# The order matters: a region's place in this list is its rank, which breaks ties between writes of
# the same instant. A name alone means three nodes, one in each of the zones a, b and c.
regions:
  - us-east-1
  - eu-west-1
  - ap-northeast-1
  # - name: sa-east-1
  #   nodes: 6               # two in each zone: sa-east-1-a, sa-east-1-a2, …
  #   zones: [a, b, c]

# Copies of every item within each region. Three survive the loss of one node.
replication-factor: 3

# An acknowledged write survives kill -9 with `process`, and a power cut too with `disk`.
durability: process

# With `hybrid` a write that follows another one wins over it, however clocks differ. With `wall`
# raw clocks decide, so that a skewed clock can lose newer writes, for demonstrations.
# stamps: hybrid

# partitions-per-table: 4

network:
  # `aws` takes measured median round trips between AWS regions, half of one each way.
  latency: aws
  # zones: 0.5ms             # one way between zones of a region
  # jitter: 2ms              # each message waits 0 to 2ms longer; between regions
  # loss: 0.1%               # messages that arrive a retransmission later
  # bandwidth: 100Mbit       # of each link, each direction
  # round-trip:              # single pairs, instead of the measured ones
  #   us-east-1: {eu-west-1: 250ms}
  # links:                   # single directions, over all of the above
  #   - {from: us-east-1, to: ap-northeast-1, latency: 90ms, jitter: 10ms, loss: 1%}

# How long changes wait before they are sent to other regions: `aws` is as late as the real service.
# replication: {delay: 400ms, jitter: 300ms}

# How far a clock is off at the start, and how it goes: a whole region's or one node's.
# clocks:
#   eu-west-1: {offset: +120ms, drift: 40ppm}
#   us-east-1-a: {offset: -2s}

# First ports. Regions, nodes and peers take as many as there are, in the order of the list.
# ports: {gateway: 8000, regions: 8001, control: 8090, nodes: 8100, peers: 8200}

# Where the gateway sends requests whose signature names no region. Default: the first.
# default-region: us-east-1

# How long tables and indexes stay CREATING, UPDATING, DELETING. Default: no longer than it takes.
# control-plane-delay: 5s

# How often each partition looks for items whose time to live is over. Default: 60s.
# ttl-sweep: 10s

# Reads without ConsistentRead are answered by any replica, which may be stale; `leader` makes them
# show a client its own writes, for test suites. Default: any.
# eventual-reads: leader

# Bytes of the items of one partition key in tables with local indexes. Default: 10 GB.
# item-collection-limit: 10737418240
