# An item of a global table is deleted, and a trace of it stays for a day.
#
# Source: Atoll's own rule (docs/internals/decisions.md); how long the service keeps such traces is not
# published. Learn: the tombstone is what keeps a late write of another region from bringing the
# item back. It goes when it is 24 hours old and no such write can be on its way any more.
title: A tombstone goes after 24 hours
regions: [us-east-1, eu-west-1]
time: ×20000
load: {us-east-1: 10/s}
steps:
  - {at: 0s, do: watch carts for tombstone}
expect:
  - took effect > 24h
  - took effect < 36h
