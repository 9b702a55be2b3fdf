# The clock-skew experiment on a cluster that orders writes by wall clock.
#
# Source: Kingsbury, "Call me maybe: Cassandra" (2013): acknowledged writes vanish without a visible
# fault.
# Learn: for two seconds after the clock is corrected, new writes lose to older ones.
title: Wall-clock timestamps run 2 s ahead, then are corrected
topology: clusters/raw-clocks.yaml
load: {us-east-1: 200/s, eu-west-1: 50/s}
steps:
  - {at: 5s, fault: clock us-east-1 --offset +2s --for 10s}
expect:
  - unavailable = 0
  - lost > 20
