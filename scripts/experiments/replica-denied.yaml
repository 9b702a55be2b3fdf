# A replica loses its permission, and nobody notices for a day: no client sees an error.
#
# Source: "Global tables security" of the DynamoDB Developer Guide. Learn: after 20 hours
# REPLICATION_NOT_AUTHORIZED is for good. eu-west-1 then has a table of its own, with writes that no
# other region will ever get. With --for 19h all catches up.
title: eu-west-1 may not replicate for 23 hours
regions: [us-east-1, eu-west-1]
time: ×10000
load: {us-east-1: 20/s, eu-west-1: 20/s}
steps:
  - {at: 1s, do: watch atoll-load for replica in eu-west-1}
  - {at: 1s, fault: deny-replication eu-west-1 --for 23h}
expect:
  - took effect > 20h
  - took effect < 23h
  - unavailable = 0
