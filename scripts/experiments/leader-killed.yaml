# Nodes of one region are killed ten times, each after the previous one has restarted.
#
# Source: CockroachDB's failover tests, which kill a leader nine times and examine the distribution.
# Learn: rto shows the longest leader failover, and unavailable shows the total downtime.
title: Ten node crashes in a row
regions: [us-east-1, eu-west-1]
load: {us-east-1: 200/s, eu-west-1: 50/s}
steps:
  - {at: 3s, fault: kill us-east-1-a --for 2s}
  - {at: 8s, fault: kill us-east-1-b --for 2s}
  - {at: 13s, fault: kill us-east-1-c --for 2s}
  - {at: 18s, fault: kill us-east-1-a --for 2s}
  - {at: 23s, fault: kill us-east-1-b --for 2s}
  - {at: 28s, fault: kill us-east-1-c --for 2s}
  - {at: 33s, fault: kill us-east-1-a --for 2s}
  - {at: 38s, fault: kill us-east-1-b --for 2s}
  - {at: 43s, fault: kill us-east-1-c --for 2s}
  - {at: 48s, fault: kill us-east-1-a --for 2s}
expect:
  - unavailable < 20s
  - unavailable in eu-west-1 = 0
  - lost = 0
  - converged < 5s after heal
  - rto in us-east-1 < 20s
