# An item has expired, and is read for days.
#
# Source: "Using time to live (TTL) in DynamoDB" of the Developer Guide: expired items are deleted
# "within a few days". Learn: time to live frees storage and ends no session; whoever reads has to
# look at the attribute.
title: An expired item goes within days, and not at once
regions: [us-east-1]
time: ×30000
load: {us-east-1: 10/s}
steps:
  - {at: 0s, do: watch sessions for expiry}
expect:
  - took effect > 1h
  - took effect < 3d
