title: Every kind of step
regions: [us-east-1, eu-west-1]
consistency: eventual
tables: [{name: pages, key: id, sort: "day:N"}]
setup:
  - "INSERT INTO pages VALUE {'id': 'home', 'day': 1, 'hits': 5}"
steps:
  - say: Ann copies a counter while Bob raises it.
  - fault: clock eu-west-1 --offset +30s
  - fault: partition us-east-1 eu-west-1
  - in: us-east-1
    client: Ann
    sql: "SELECT hits FROM pages WHERE id = 'home' AND day = 1"
    read: strong
    save: {old: hits}
    expect: {hits: 5}
  - in: us-east-1
    client: Ann
    transaction:
      - "UPDATE pages SET hits = 0 WHERE id = 'home' AND day = 1"
      - "INSERT INTO pages VALUE {'id': 'home', 'day': 2, 'hits': $old}"
    expect: ok
  - {in: eu-west-1, sql: "UPDATE pages SET hits = hits + 1 WHERE id = 'home' AND day = 1"}
  - in: eu-west-1
    sql: "UPDATE pages SET hits = 1 WHERE id = 'home' AND day = 2"
    expect: ConditionalCheckFailedException
  - heal: all
  - deliver: {from: eu-west-1, to: us-east-1, statement: 3}
  - deliver: all
