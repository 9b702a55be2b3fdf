# Deleting an item from a global table leaves a tombstone for a day.
#
# Source: Atoll's own rule (docs/internals/decisions.md). AWS does not publish how long DynamoDB
# keeps tombstones.
# Learn: the tombstone stops a delayed write from another region from resurrecting the item. It is
# removed once it is 24 hours old and no such write can still be in flight.
title: A tombstone is removed after 24 hours
regions: [us-east-1, eu-west-1]
time: ×20000
load: {us-east-1: 10/s}
steps:
  - {at: 0s, do: watch carts for tombstone}
expect:
  - took effect > 24h
  - took effect < 36h
