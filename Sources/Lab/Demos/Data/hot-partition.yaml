title: A hot partition
summary: Writes to one key are throttled, and write sharding fixes it.
regions: 1
needs: capacity
partitions: 8
number: votes
actions:
  # Sends so many concurrent votes to each of `shards` items, and returns how many were throttled.
  vote:
    # Capacity refills within a second.
    - sleep: 1000
    - {sum: $table, log: "", as: before}
    - each: $shards
      concurrent: true
      do:
        - {increment: "song#{item}", by: 1, as: request}
        - {each: $vote, concurrent: true, do: [{send: UpdateItem, asClient: true}]}
      as: responses
    - {value: $responses.status.=200.count(), as: accepted}
    - {sum: $table, minus: $before, is: $accepted, log: "votes counted → {it}"}
    - {value: $responses.error, minus: [ThrottlingException], is: [], otherwise: "Failed: {it}."}
    - {value: $responses.error.count(), log: "votes with a ThrottlingException → {it}"}
setup: [prepare: {}]
readings: {votes counted: {sum: $table}}
steps:
  - text: >-
      Limits are scaled to 1% here, so a partition accepts 10 writes per second. Send 30 votes at
      once, all to one item.
    button: Vote for one item
    # A busy machine may spread the votes over too much time, so both steps can repeat them.
    run: [{vote: 30, shards: 1, above: 0, waits: true, as: hot}]
    result: >-
      {hot} of 30 votes were throttled. The table could take them all, but one key lives in one
      partition.
  - text: Send the same votes to ten items, song#0 to song#9.
    button: Vote for ten items
    run:
      - {vote: 3, shards: 10, below: $hot, waits: true, as: sharded}
      - {sum: $table, waits: true, as: votes}
    result: >-
      {sharded} of 30 were throttled, because the items are spread over several partitions. This is
      write sharding. The cost is that readers must sum the shards: {votes} votes in all.
next:
  up throttled --detach: two regions with these limits
  load --reads 0 --hot-key 90: traffic with a hot key
  capacity: see the throttled requests
