title: A read after another client's write
summary: One client writes, and another still reads the old value.
regions: [us-east-1, eu-west-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: Ann raises a price, and phones Bob. He looks it up in the other region.
  - {in: us-east-1, client: Ann, sql: "UPDATE shop SET price = 12 WHERE id = 'ring'"}
  - in: eu-west-1
    client: Bob
    sql: "SELECT price FROM shop WHERE id = 'ring'"
    expect: {price: 10}
  - say: One copy would return 10 only if Bob had read first. The read is not linearizable.
  - deliver: all
  - say: "The usual fix: Read in the region that writes, or use strong reads of an MRSC table."
