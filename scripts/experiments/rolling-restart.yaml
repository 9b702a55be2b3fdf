# Every node of a region is restarted in turn, as in an upgrade.
#
# Source: routine maintenance.
# Learn: restarting a leader interrupts service briefly. Your retries must cover the gap.
title: A rolling restart of us-east-1
regions: [us-east-1, eu-west-1]
load: {us-east-1: 200/s, eu-west-1: 50/s}
steps:
  - {at: 4s, fault: restart us-east-1-a}
  - {at: 10s, fault: restart us-east-1-b}
  - {at: 16s, fault: restart us-east-1-c}
expect:
  - availability > 90%
  - unavailable < 8s
  - unavailable in eu-west-1 = 0
  - lost = 0
  - rto in us-east-1 < 8s
