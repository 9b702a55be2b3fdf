title: Monotonic reads
summary: A client reads a new value, and then an older one.
regions: [us-east-1, eu-west-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: Ann raises a price, and Bob sees it.
  - {in: us-east-1, client: Ann, sql: "UPDATE shop SET price = 12 WHERE id = 'ring'"}
  - in: us-east-1
    client: Bob
    sql: "SELECT price FROM shop WHERE id = 'ring'"
    expect: {price: 12}
  - say: Bob reloads the page, and reaches the other region.
  - in: eu-west-1
    client: Bob
    sql: "SELECT price FROM shop WHERE id = 'ring'"
    expect: {price: 10}
  - say: For Bob, time ran backwards.
  - deliver: all
  - say: "The usual fix: Ignore an item whose version number is below the last one read."
