# A node crashes while its region is partitioned from all others.
#
# Source: "Simple Testing Can Prevent Most Critical Failures" (Yuan and others, OSDI 2014): most
# failures need no more than three events.
# Learn: two of three nodes form a quorum, even in an isolated region.
title: A node crashes in a partitioned region
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 50/s}
steps:
  - {at: 4s, fault: partition us-east-1 rest --for 20s}
  - {at: 10s, fault: kill us-east-1-a --for 8s}
expect:
  - unavailable < 5s
  - unavailable in eu-west-1 = 0
  - lost = 0
  - converged < 10s after heal
  - rto in us-east-1 < 5s
