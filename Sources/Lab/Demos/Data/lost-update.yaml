title: A lost update
summary: Two regions count visitors in one item while the link is cut.
regions: [us-east-1, eu-west-1]
tables: [{name: pages, key: id}]
setup:
  - "INSERT INTO pages VALUE {'id': 'home', 'hits': 0}"
steps:
  - say: The link is cut, and visitors arrive in both regions.
  - fault: partition us-east-1 eu-west-1
  - {in: us-east-1, sql: "UPDATE pages SET hits = hits + 2 WHERE id = 'home'"}
  - {in: eu-west-1, sql: "UPDATE pages SET hits = hits + 1 WHERE id = 'home'"}
  - say: The link returns. What will the counter show?
  - heal: all
  - deliver: all
  - say: "The usual fix: Write each item in one region, or give each region an item of its own."
