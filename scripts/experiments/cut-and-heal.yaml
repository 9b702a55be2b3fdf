# A region is partitioned from the others but keeps serving. Both sides write the same items.
#
# Source: AWS on global tables: the last writer wins, and an isolated region stays available.
# Learn: no client sees an error, yet acknowledged writes are lost to conflicts.
title: us-east-1 is partitioned and keeps serving
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 100/s, items: shared}
steps:
  - {at: 5s, fault: partition us-east-1 rest --for 20s}
expect:
  - unavailable = 0
  - lost > 30
  - converged < 10s after heal
