# Traffic from us-east-1 to eu-west-1 is dropped. The other direction works.
#
# Source: "An Analysis of Network-Partitioning Failures in Cloud Systems" (Alquraan and others, OSDI
# 2018), on partitions that are not complete.
# Learn: a region can look up to date from the other side while it falls behind.
title: A one-way partition from us-east-1 to eu-west-1 for 20 s
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 100/s}
steps:
  - {at: 5s, fault: partition us-east-1 eu-west-1 --one-way --for 20s}
expect:
  - unavailable = 0
  - lag p99 from us-east-1 to eu-west-1 > 15s
  - lost = 0
  - converged < 10s after heal
