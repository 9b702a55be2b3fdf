# A consumer of a stream holds its place for more than a day.
#
# Source: "Change data capture for DynamoDB Streams" of the Developer Guide. Learn: records are kept
# for 24 hours, whoever has read them or not. Who comes later gets TrimmedDataAccessException, and a
# trigger goes on behind the gap. Atoll forgets whole shards, so it can be some hours more.
title: A consumer that comes after 24 hours has lost its records
regions: [us-east-1]
time: ×20000
load: {us-east-1: 10/s}
steps:
  - {at: 0s, do: watch orders for stream}
expect:
  - took effect > 24h
  - took effect < 36h
