# Clients move to another table under load, then move back.
#
# Source: Stripe, "Online migrations at scale": write to both tables, backfill, compare, then switch
# reads.
# Learn: a restored table is already out of date. Without the copy step, the comparison finds the
# writes made before dual writes began. With "use next" instead of "use next and atoll-load", the
# rollback loses orders.
title: A migration with dual writes, and its rollback
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 100/s, items: new}
steps:
  - {at: 0s, do: back-up atoll-load}
  - {after: 3s, do: restore atoll-load as next}
  - {after: 0s, do: replicate next}
  - {after: 0s, do: use atoll-load and next}
  - {after: 2s, do: copy atoll-load to next}
  - {after: 0s, do: compare atoll-load with next}
  - {after: 0s, do: use next and atoll-load}
  - {after: 3s, do: compare next with atoll-load}
  - {after: 0s, do: use atoll-load}
expect:
  - differ = 0
  - lost = 0
  - unavailable = 0
