# Each region can serve 1,000 of production's 1,200 requests a second. After a failover, requests
# queue, time out and are repeated. The standby then stays down although the fault has ended.
#
# Source: Huang et al., "Metastable Failures in the Wild" (OSDI 2022).
# Learn: this run fails. A retry budget cures it, and so does shedding. To see the collapse beside
# the cure, add --vary budget=none,10%.
title: Retries keep eu-west-1 down after us-east-1 has recovered
regions: [us-east-1, eu-west-1]
parameters: {budget: none, shed: none, retries: 3}
production: 1200/s
load:
  us-east-1: 10/s
  eu-west-1: 10/s
  reads: 100%  # A failover can also lose a write, which is the lesson of other experiments.
  capacity: 1000/s
  retries: ${retries}
  retry-budget: ${budget}
  shed: ${shed}
global-endpoint: {policy: latency, interval: 1s, timeout: 500ms, threshold: 2, ttl: 1s}
steps:
  - {at: 3s, fault: region-down us-east-1 --shape refuse --for 10s}
expect:
  - recovered < 20s after heal
