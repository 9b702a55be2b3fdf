# A stream consumer stops reading for more than a day.
#
# Source: "Change data capture for DynamoDB Streams" in the Developer Guide.
# Learn: records are kept for 24 hours, read or not. A later consumer gets
# TrimmedDataAccessException, and a trigger resumes after the gap. Atoll trims whole shards, so
# records can last a few hours longer.
title: A stream consumer loses records after 24 hours
regions: [us-east-1]
time: ×20000
load: {us-east-1: 10/s}
steps:
  - {at: 0s, do: watch orders for stream}
expect:
  - took effect > 24h
  - took effect < 36h
