# The same load on both kinds of global table, while a region is cut off for a while.
#
# Source: AWS's page on global tables: multi-Region eventual and strong consistency.
# Learn: the eventual table always answers at once, with old items, and loses writes. The strong one is never
# wrong: every request waits for another region, and the region that is cut off serves nobody.
title: Three regions share items, and eu-west-1 is cut off for 4 s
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
