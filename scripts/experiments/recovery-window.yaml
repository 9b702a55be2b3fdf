# Replication is paused, then the region fails. Every write since the pause is at risk.
#
# Source: the AWS Fault Injection Service action aws:dynamodb:global-table-pause-replication, and
# the template built on it.
# Learn: your recovery point (rpo) is the replication lag at the time of the failure. "Usually under
# a second" is not a guarantee.
title: Replication pauses, then us-east-1 goes silent
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 20/s}
steps:
  - {at: 5s, fault: pause-replication us-east-1 eu-west-1 --for 25s}
  - {at: 20s, fault: region-down us-east-1 --shape silent --for 15s}
expect:
  - late > 14s
  - unavailable in eu-west-1 = 0
  - lost = 0
  - converged < 10s after heal
  - rpo > 14s
