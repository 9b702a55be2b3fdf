title: Read your writes
summary: A client writes in one region, and misses that in another.
regions: [us-east-1, eu-west-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: Ann raises a price. Her next request goes to the other region.
  - {in: us-east-1, client: Ann, sql: "UPDATE shop SET price = 12 WHERE id = 'ring'"}
  - in: eu-west-1
    client: Ann
    sql: "SELECT price FROM shop WHERE id = 'ring'"
    expect: {price: 10}
  - say: She read the old price, because her write is still on its way.
  - deliver: all
  - say: "The usual fix: Keep each user in one region."
