# Used by "atoll agree": writes queue for one region, reach the other, and converge after the heal.
title: Replication from us-east-1 to eu-west-1 pauses for 10 s
regions: [us-east-1, eu-west-1, ap-northeast-1]
load: {us-east-1: 20/s}
steps:
  - {at: 2s, fault: pause-replication us-east-1 eu-west-1 --one-way --for 10s}
expect:
  - lag p99 from us-east-1 to eu-west-1 > 7s
  - lag p99 from us-east-1 to ap-northeast-1 < 5s
  - lost = 0
  - converged < 10s after heal
