title: A leader dies
summary: A partition loses its leader, elects another, and writes resume.
regions: [us-east-1]
nodes: 3
tables: [{name: accounts, key: id}]
steps:
  - say: Every write goes to the leader of its partition. Store 100 for alice.
  - {sql: "INSERT INTO accounts VALUE {'id': 'alice', 'money': 100}", expect: ok}
  - {show: raft, key: alice, until: {leaders: 1, replicas: "> 2"}}
  - say: The leader acknowledges a write once a majority of the replicas has it.
  - say: Kill the leader's process, and write to the same item until that succeeds.
  - fault: kill leader --table accounts --key id=alice
  # The update keeps the money and can be repeated, so it shows what survived the failure.
  - {sql: "UPDATE accounts SET seen = true WHERE id = 'alice'", until: ok}
  - {sql: "SELECT money FROM accounts WHERE id = 'alice'", until: {money: 100}}
  - {show: raft, key: alice, until: {leaders: 1}}
  - say: The followers elected a new leader in a new term. alice still has the acknowledged 100.
  - say: Store 120 while the node is down. Then restart it.
  - {sql: "UPDATE accounts SET money = 120 WHERE id = 'alice'", until: ok}
  - heal: all
  - {sql: "SELECT money FROM accounts WHERE id = 'alice'", until: {money: 120}}
  - {show: raft, key: alice, until: {leaders: 1, replicas: "> 2"}}
  - say: >-
      The node is up again, and alice has 120. A partition stays available while a majority of its
      replicas is up.
next:
  up one-region --detach: three nodes
  load: a table with traffic
  fault kill us-east-1-a: kill a node
  ring: see the new leaders
