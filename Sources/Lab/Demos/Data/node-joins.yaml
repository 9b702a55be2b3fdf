title: A node joins
summary: Where does a key live, and what moves when a node joins?
regions: 1
nodes: 3
partitions: 8
affects: all tables in {a}, which gains a node and loses it again
number: money
ring: alice
actions:
  # Waits until the latest membership change has ended, and requires this state.
  change:
    - http: GET /v1/change
      select: $it.state
      is: $change
      waits: true
      otherwise: The membership change has the state {it}.
  # Lists a node for each replica that it has gained since the partitions were as given.
  gained:
    - partitions: $table
    - {each: $it, do: [{value: $item.nodes, minus: "$gained.{key}.nodes"}], minus: []}
  members:
    - {http: "GET /v1/ring?region={members}", select: $it.nodes.name}
  # Returns how many of a table's replicas the next node will take.
  predicted:
    - http: GET /v1/ring?region={a}&table={predicted}&nextJoin=1
      select: $it.nextJoin.ring.replicas
setup:
  - create: $table
  - {predicted: $table, isNot: "", otherwise: The nodes do not report the partitions' positions.}
  # A new node can miss all of a table's few partitions. Their positions depend on the table's ID,
  # so the demo creates the table again until one of them will move.
  - do:
      - {predicted: $table, as: moves}
      - {do: [dynamodb: DeleteTable, {create: $table, waits: true}], unless: $moves}
      - {value: $moves, above: 0, otherwise: A new node would take no replica of the table.}
    waits: true
  - {do: [put: {alice: 100, bob: 20, carol: 30, dave: 40}, {count: $table, is: 4}], waits: true}
steps:
  - text: A key's hash selects a partition, and the hash ring places that on nodes. Find alice.
    button: Locate the key
    run:
      - {locate: alice, as: home}
      - {partitions: $table, as: before}
    result: >-
      alice has the hash {home.hash}, in partition {home.place} of {before.count()}.
      A clockwise walk from there takes {home.nodes.count()} nodes, and skips a zone that it has
      used. {home.leader} is their leader.
  - text: Add a node. How many of the table's {before.nodes.count()} replicas have to move?
    button: Add a node
    run:
      - {members: $a, as: old}
      - do:
          - {http: POST /v1/change, body: {kind: add, region: $a}, log: "atoll node add {a}"}
          - {members: $a, minus: $old, isNot: [], waits: true}
        select: $it.0
        undo: {http: POST /v1/change, body: {kind: remove, node: $it}}
        as: new
      - change: done
      - {gained: $before, as: moved}
      - {value: $moved.count(), above: 0, log: "replicas moved → {it}"}
      - {value: $moved, minus: [$new]}
      - {value: $it.count(), is: 0, log: "replicas moved between the old nodes → {it}"}
      - {locate: alice, select: $it.place, is: $home.place}
      - {get: alice, is: 100, waits: true}
      - {http: "GET /v1/ring?region={a}&table={table}", select: $it.change, as: shift}
    result: >-
      {moved.count()} of {before.nodes.count()} replicas moved to {new}, and none between the old
      nodes. {shift.ring.partsPerMillion.percent()} of all hashes have a new first node; with hash
      mod N, {shift.modulo.partsPerMillion.percent()} would.
  - text: Drain the new node, and remove it.
    button: Remove the node
    run:
      - {revert: all, log: "atoll node remove {new}"}
      - {members: $a, is: $old, waits: true}
      - change: done
      - {gained: $before, select: $it.count(), is: 0, log: "replicas not back in place → {it}"}
      - {count: $table, is: 4, waits: true, as: items}
    result: Every replica is back where it was, and the table has all {items} items.
next:
  up one-region --detach: three nodes
  load: a table with traffic
  ring locate atoll-load load-1: follow a key
  node add us-east-1: see what moves
