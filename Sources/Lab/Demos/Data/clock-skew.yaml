title: A later write loses to clock skew
summary: A clock runs ahead, and a newer write loses to an older one.
regions: [us-east-1, eu-west-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: The clock of eu-west-1 runs ahead. Ann sets a price there, and corrects it elsewhere.
  - fault: clock eu-west-1 --offset +30s
  - {in: eu-west-1, client: Ann, sql: "UPDATE shop SET price = 99 WHERE id = 'ring'"}
  - {in: us-east-1, client: Ann, sql: "UPDATE shop SET price = 12 WHERE id = 'ring'"}
  - say: The last writer wins, but by whose clock?
  - deliver: all
  - say: "The usual fix: Wait for replication before moving writes to another region."
