# Clients move to another table while they work, and back again.
#
# Source: Stripe, "Online migrations at scale": write to both, fill in, compare, and only then read the new.
# Learn: a restore is old when it serves. Leave out the copy, and the comparison finds what was written
# until dual writes began. Write "use next" without "and atoll-load", and the way back loses orders.
title: A migration with dual writes, and its way back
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
