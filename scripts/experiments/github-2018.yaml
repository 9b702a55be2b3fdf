# Two regions are partitioned for 43 seconds, and both accept writes.
#
# Source: GitHub's report on 21 October 2018: a 43-second partition took 24 hours to reconcile.
# Learn: your application must cope with the conflicting writes that both sides accept.
title: GitHub's 43-second partition of October 2018
regions: [us-east-1, us-west-2]
load: {us-east-1: 100/s, us-west-2: 50/s, items: shared}
steps:
  - {at: 5s, fault: partition us-east-1 us-west-2 --for 43s}
expect:
  - unavailable = 0
  - lost > 30
  - converged < 10s after heal
