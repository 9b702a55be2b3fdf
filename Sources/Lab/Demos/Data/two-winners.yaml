title: Two winners of one condition
summary: The same condition passes in two regions.
regions: [us-east-1, eu-west-1]
tables: [{name: seats, key: id}]
steps:
  - say: An INSERT fails if the item exists. Ann and Bob book the same seat.
  - {in: us-east-1, sql: "INSERT INTO seats VALUE {'id': '7A', 'guest': 'Ann'}", expect: ok}
  - {in: eu-west-1, sql: "INSERT INTO seats VALUE {'id': '7A', 'guest': 'Bob'}", expect: ok}
  - say: Each region checked only its own copy. Who has the seat?
  - deliver: all
  - say: "The usual fix: Send all conditional writes of an item to one region, or use an MRSC table."
