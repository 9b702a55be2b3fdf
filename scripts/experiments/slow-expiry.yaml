# An expired item stays readable for days.
#
# Source: "Using time to live (TTL) in DynamoDB" in the Developer Guide: expired items are deleted
# "within a few days".
# Learn: TTL frees storage but does not end a session. Readers must check the TTL attribute.
title: TTL deletes an expired item within days, not immediately
regions: [us-east-1]
time: ×30000
load: {us-east-1: 10/s}
steps:
  - {at: 0s, do: watch sessions for expiry}
expect:
  - took effect > 1h
  - took effect < 3d
