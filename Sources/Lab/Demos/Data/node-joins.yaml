title: A node joins
summary: Where does a key live, and what moves when a node joins?
regions: [us-east-1]
nodes: 3
partitions-per-table: 8
tables: [{name: accounts, key: id}]
setup:
  - "INSERT INTO accounts VALUE {'id': 'alice', 'money': 100}"
steps:
  - say: A key's hash selects a partition, and the hash ring places that on nodes. Find alice.
  - {show: ring, key: alice}
  - say: >-
      A clockwise walk from the partition takes one node in each zone. One of them is the
      partition's leader.
  - say: Add a node. How much has to move?
  - do: node add us-east-1
  - {show: ring, key: alice, expect: {moved: "< 35", moved-by-modulo: "> 70"}}
  - say: On a ring, data moves only to the new node. With hash mod N, most of it changes places.
  - say: Drain the new node, and remove it.
  - do: node remove
  - {sql: "SELECT money FROM accounts WHERE id = 'alice'", until: {money: 100}}
  - {show: ring, key: alice}
  - say: The ring is as it was, and alice still has her 100.
next:
  up one-region --detach: three nodes
  load: a table with traffic
  ring locate atoll-load load-1: follow a key
  node add us-east-1: see what moves
