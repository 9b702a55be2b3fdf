title: A lost update
summary: Two regions count visitors in one item while the link is cut.
affects: the link between {a} and {b}
number: hits
actions:
  # Returns the number of acknowledged increments.
  visit:
    - each: $visit
      do: [add: {page: 1}, sleep: 100]
      select: $it.count()
      log: "{in} {it} × UpdateItem page +1 → 200"
setup:
  - prepare: {page: 0}
  - {value: {"{a}": 0, "{b}": 0}, as: visitors}
readings: {counter: {get: page}, visitors: {value: "$visitors.{in}"}}
diagram: [page]
steps:
  - text: Cut the link. Visitors keep arriving in both regions.
    button: Cut and count
    run:
      - fault: partition {a} {b}
      - {visit: 10, as: here}
      - {visit: 7, in: $b, as: there}
      - {value: {"{a}": $here, "{b}": $there}, as: visitors}
      - {value: [$here, $there], select: $it.sum(), as: total}
    result: "{total} visitors arrived. Every increment was acknowledged."
  - text: Heal the link. What will the counter show?
    button: Heal
    run:
      - heal: all
      - {do: [get: page, {get: page, in: $b, is: $it}], below: $total, waits: true, as: hits}
      - {value: $total, minus: $hits, as: lost}
      - value: [{region: $a, own: $here}, {region: $b, own: $there}]
        select: "$it.own={lost}.0.region"
        isNot: ""
        as: loser
      - {versions: page, select: $it.conflicts.count(), above: 0, waits: true}
    mark: {reading: visitors, in: $loser, text: lost}
    result: >-
      {hits}, not {total}: the last writer wins and replaces the whole item. {lost} increments are
      lost, and no client received an error.
  - text: Why did {hits} win? Atoll records each conflict.
    button: Show the conflict
    showsDiagram: true
    run:
      - http: GET /v1/conflicts?table={table}
        select: "$it.conflicts.loser.region={loser}.0.region"
        is: $loser
        waits: true
        log: conflict log → the write in {it} lost
    mark: {reading: visitors, in: $loser, text: lost}
    result: >-
      {loss} To fix it, give each region its own counter item, and sum them when reading.
next:
  up --detach: three regions
  load --reads 0 --hot-key 80: all write one item
  fault partition us-east-1 eu-west-1 --for 3s: cut a link
  diff --wait 30s: wait for the heal
  conflicts: list the lost writes
  run -- npm test: under your own tests
