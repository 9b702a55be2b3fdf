# Used by "atoll agree". The restore creates a single-region table, which then gains a replica while
# clients write to both tables. The new replica must end up equal to the original table.
title: A table gains a replica while clients write to it
regions: [us-east-1, eu-west-1]
load: {us-east-1: 50/s, items: new}
steps:
  - {at: 0s, do: back-up atoll-load}
  - {after: 3s, do: restore atoll-load as growing}
  - {after: 0s, do: use atoll-load and growing}
  - {after: 2s, do: copy atoll-load to growing}
  - {after: 0s, do: replicate growing}
  - {after: 2s, do: compare atoll-load with growing in eu-west-1}
expect:
  - differ = 0
  - lost = 0
  - unavailable = 0
