# Each region reads through its DAX cache. One of them writes, and is lost; its clients fail over.
#
# Source: AWS, "DAX and DynamoDB consistency models", and its advice on global tables: writes that
# arrive by replication pass the cache by. Learn: clients read older items than they had written and
# had acknowledged, although the table there has the new ones, until the time to live is up: 4 s
# here, five minutes unless you say otherwise. `atoll demo stale-cache` shows what helps.
title: A failover into a cache that nobody told
regions: [us-east-1, eu-west-1]
dax: {nodes: 2, item-ttl: 4s}
load: {us-east-1: 100/s, eu-west-1: 100/s, reads: 80%, items: shared, keys: 50, writers: [us-east-1]}
steps:
  - {at: 6s, fault: region-down us-east-1 --shape dead --for 4s}
  - {at: 7s, do: fail-over us-east-1 to eu-west-1}
expect:
  - hits > 80%
  # It happens,
  - stale reads in eu-west-1 > 100
  - stale after failover > 1s
  # and it ends with the time to live. The read that fills a cache may itself be a little behind.
  - stale after failover < 4s
  - staleness < 4500ms
