# A bad deployment writes nonsense over every order in one region. Five seconds later somebody notices.
#
# Source: AWS on global tables and point-in-time recovery: a bad write is replicated like any other, a
# restore makes a new table in one region, and replicas are not restored.
# Learn: no other region is a way back; a backup is. It costs every good order from the bad write until
# clients are switched. Add {after: 2s, do: copy atoll-load to restored} to fetch them from the old table;
# with them comes whatever was spoilt of them.
title: A bad deployment, and the way back
regions: [us-east-1, eu-west-1]
load: {us-east-1: 100/s, eu-west-1: 100/s, items: new}
steps:
  - {at: 0s, do: back-up atoll-load}
  - {after: 5s, do: spoil atoll-load in us-east-1}
  - {after: 5s, do: restore atoll-load as restored before spoil}
  - {after: 0s, do: replicate restored}
  - {after: 0s, do: use restored}
expect:
  - spread < 1s
  - restore < 30s
  - global again < 1m
  - spoilt = 0
  - lost > 400
