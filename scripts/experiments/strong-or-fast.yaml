# The same load runs in both consistency modes while one region is partitioned.
#
# Source: AWS on multi-Region eventual consistency (MREC) and multi-Region strong consistency
# (MRSC).
# Learn: the MREC table stays available and fast, but returns stale items and loses writes. The MRSC
# table does neither, but its requests wait for a second region and the isolated region is
# unavailable.
title: Three regions share items, and eu-west-1 is partitioned for 4 s
regions: [us-east-1, us-east-2, eu-west-1]
consistency: both
load: {us-east-1: 40/s, us-east-2: 40/s, eu-west-1: 40/s, items: shared, keys: 30, reading: strong}
steps:
  - {at: 3s, fault: partition eu-west-1 rest --for 4s}
expect:
  eventual:
    - anomalies > 0
    - lost > 0
    - unavailable = 0
  strong:
    - anomalies = 0
    - lost = 0
    - unavailable in us-east-1 = 0
    - unavailable in eu-west-1 > 3s
    - rpo = 0
