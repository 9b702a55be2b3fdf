title: Clock skew
summary: A clock runs ahead, and a newer write loses to an older one.
affects: the clocks of {b}
number: price
setup: [prepare: {ring: 8}]
readings: {price: {get: ring}}
diagram: [ring]
steps:
  - text: >-
      Set the clocks of {b} 5 s ahead, and pause replication. {b} sets the price to 10. After that,
      {a} sets it to 12.
    button: Set both prices
    run:
      - fault: clock {b} --offset +5s
      - fault: pause-replication {a} {b} --table {table}
      - {put: {ring: 10}, in: $b}
      - put: {ring: 12}
      - pending: 2
    result: Both writes are acknowledged, and 12 is the newer one.
  - text: Deliver both changes. The later write wins, but by whose clock?
    button: Deliver both
    showsDiagram: true
    pendingLeft: 0
    run:
      - deliver-all: $table
      - {get: ring, is: 10, waits: true, as: price}
      - {get: ring, in: $b, is: 10}
      - pending: 0
      - {versions: ring, select: $it.conflicts.count(), above: 0, waits: true}
    mark: {reading: price, in: $a, text: 12 is lost}
    result: >-
      Both regions have {price}. The newer write lost, because the older one has the later
      timestamp.
  - text: "{b} sets 20. This time {a} receives that write before it sets 22."
    button: Set both again
    run:
      - {put: {ring: 20}, in: $b}
      - {do: [deliver-all: $table, get: ring], is: 20, waits: true, log: "{a} receives {it}"}
      - put: {ring: 22}
      - {get: ring, is: 22, otherwise: "{it} won. Does the topology set \"stamps: wall\"?"}
      - do: [deliver-all: $table, {get: ring, in: $b}]
        is: 22
        waits: true
        log: "{b} receives {it}"
        as: price
      - pending: 0
    result: >-
      {price} wins despite the skew. Atoll's hybrid logical clocks order a write after the version
      that it replaces, unless the topology sets "stamps: wall".
next:
  run clock-skew: as an experiment
  up --detach: three regions
  fault clock eu-west-1 --offset +2s: skew a clock
  load --reads 0 --hot-key 80: all write one item
  conflicts: find writes lost to skew
