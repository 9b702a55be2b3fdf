title: A leader dies
summary: A partition loses its leader, elects another, and writes resume.
regions: 1
nodes: 3
partitions: 4
affects: one node of {a}
number: money
ring: alice
setup:
  - prepare: {}
  - locate: alice
    select: $it.nodes.count()
    above: 2
    otherwise: It needs a replication factor of 3, and this cluster's is {it}.
steps:
  - text: Every write goes to the leader of its partition. Store 100 for alice.
    button: Write
    run:
      - {put: {alice: 100}, waits: true}
      - {locate: alice, as: home}
    result: >-
      {home.leader} leads partition {home.place}. It acknowledges a write once a majority of the
      {home.nodes.count()} replicas has it.
  - text: Kill the leader's process, and write to the same item until that succeeds.
    button: Kill the leader
    run:
      - {locate: alice, select: $it.leader, log: "", as: old}
      - {clock: now, as: start}
      - fault: kill {old}
      # The update keeps the number and can be repeated, so it shows what survived the failure.
      - write: UpdateItem
        what: alice
        request:
          Key: {id: {S: alice}}
          UpdateExpression: SET seen = :yes
          ExpressionAttributeValues: {":yes": {BOOL: true}}
        waits: true
      - {clock: now, minus: $start, as: downtime}
      - {locate: alice, select: $it.leader, isNot: $old, as: new}
      - {get: alice, waits: true}
      - {value: $it, is: 100, as: money}
    result: >-
      Writes resumed within {downtime.duration()}: the followers elected {new}. The item still has
      the acknowledged {money}.
  - text: Store 120 while {old} is down. Then restart it.
    button: Restart the node
    run:
      - {put: {alice: 120}, waits: true}
      - heal: all
      - {http: "GET /v1/ring?region={a}", select: "$it.nodes.name={old}.state", is: up, waits: true}
      - partitions: $table
      - {get: alice, is: 120, waits: true, as: money}
    result: >-
      {old} is up again, and alice has {money}. A partition stays available while a majority of its
      replicas is up.
next:
  up one-region --detach: three nodes
  load: a table with traffic
  fault kill us-east-1-a: kill a node
  ring: see the new leaders
