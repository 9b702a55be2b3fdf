title: A delete against an update
summary: One region deletes an item while another updates it.
regions: [us-east-1, eu-west-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'ring', 'price': 10}"
steps:
  - say: One region deletes a product. The other still has it, and changes its price.
  - {in: us-east-1, sql: "DELETE FROM shop WHERE id = 'ring'"}
  - {in: eu-west-1, sql: "UPDATE shop SET price = 12 WHERE id = 'ring'", expect: ok}
  - say: An UPDATE cannot create an item. Does the product stay deleted?
  - deliver: all
  - say: "The usual fix: Record the deletion in a separate item that no update touches."
