# Every request to a region takes two seconds longer. None returns an error, but all are too slow.
#
# Source: "Gray Failure: The Achilles' Heel of Cloud-Scale Systems" (Huang and others, HotOS 2017).
# Learn: a health check that ignores latency reports this region as healthy.
title: us-east-1 responds two seconds slower
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 50/s}
steps:
  - {at: 5s, fault: region-down us-east-1 --shape slow --latency 2s --for 20s}
expect:
  - unavailable > 15s
  - unavailable in eu-west-1 = 0
  - lost = 0
