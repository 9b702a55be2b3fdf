# A replica of a strong table loses its permission for more than a week.
#
# Source: "Global tables security" of the DynamoDB Developer Guide. Learn: here clients notice at
# once, by AccessDeniedException, and the other two regions go on. After seven days no permission
# helps any more: the replica can only be deleted, and the table has no region to spare.
title: us-west-2 may not replicate a strong table for nine days
regions: [us-east-1, us-east-2, us-west-2]
consistency: strong
time: ×100000
load: {us-east-1: 10/s, us-west-2: 10/s}
steps:
  - {at: 1s, do: watch atoll-load for replica in us-west-2}
  - {at: 1s, fault: deny-replication us-west-2 --for 9d}
expect:
  - took effect > 7d
  - took effect < 8d
  - unavailable in us-east-1 = 0
  - unavailable in us-west-2 > 7s
