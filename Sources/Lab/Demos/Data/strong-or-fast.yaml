title: Strong or fast
summary: One outage with eventual (MREC) and strong (MRSC) consistency.
regions: 3
affects: the links of {b}
second: strong
number: price
setup:
  - prepare: {}
  - create: $second
  - dynamodb: UpdateTable
    table: $second
    request:
      MultiRegionConsistency: STRONG
      ReplicaUpdates: [Create: {RegionName: $b}, Create: {RegionName: $regions.2}]
  # The first read waits for an election, which would distort the latency of the first write.
  - each: $regions
    do: [{active: $second, in: $item}, {count: $second, in: $item, waits: true}]
readings: {MREC: {get: ring}, MRSC: {get: ring, table: $second}}
steps:
  - text: >-
      One table has eventual consistency (MREC), and the other strong consistency (MRSC). Both span
      three regions. Set a price of 10 in both.
    button: Write to both
    run:
      - {put: {ring: 10}, note: (MREC), as: fast}
      - {put: {ring: 10}, table: $second, note: (MRSC), waits: true, as: strong}
      - {get: ring, in: $b, note: (MREC), is: 10, waits: true}
    result: >-
      The MREC write took {fast.0.latencyUs.duration()}. The MRSC write, which waits for a second
      region, took {strong.0.latencyUs.duration()}.
  - text: >-
      Cut {b} off, and set 12 in {a}. Then read both tables in {b}, with strongly consistent reads.
    button: Cut, write and read
    run:
      - fault: partition {b} {a}
      - fault: partition {b} {regions.2}
      - {put: {ring: 12}, note: (MREC)}
      - {put: {ring: 12}, table: $second, note: (MRSC), waits: true}
      - {get: ring, in: $b, note: (MREC), is: 10, as: old}
      - {get: ring, in: $b, table: $second, fails: true, log: "{b} GetItem ring (MRSC) → failed"}
    mark: {reading: MREC, in: $b, text: stale}
    result: >-
      The MREC table stays available in {b}, and returns the stale {old}. The MRSC table fails the
      read instead.
  - text: Heal the links.
    button: Heal
    run:
      - heal: all
      - {get: ring, in: $b, table: $second, note: (MRSC), waits: true}
      - {value: $it, is: 12, as: price}
      - {get: ring, in: $b, note: (MREC), is: 12, waits: true}
    result: >-
      Both tables return {price} in {b}. Use MRSC for a balance, a lock or the last seat, and MREC
      to stay available.
comparison: strong-or-fast
next:
  run strong-or-fast: under load, with a report
  run strong-or-fast --seeds 1..20: twenty times, in virtual time
