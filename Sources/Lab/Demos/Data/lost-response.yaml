title: A lost response
summary: A write succeeds but returns an error, and its retry applies too.
regions: [us-east-1]
tables: [{name: shop, key: id}]
setup:
  - "INSERT INTO shop VALUE {'id': 'tea', 'stock': 0}"
  - "INSERT INTO shop VALUE {'id': 'coffee', 'stock': 0}"
steps:
  - say: Add 5 to the stock of tea. The response gets lost.
  - fault: request --effect lost-response --table shop --nth 1
  - {sql: "UPDATE shop SET stock = stock + 5 WHERE id = 'tea'", expect: error}
  - say: The client received an error, but the stock is already 5.
  - say: An SDK retries that error automatically.
  - {sql: "UPDATE shop SET stock = stock + 5 WHERE id = 'tea'", expect: ok}
  - {sql: "SELECT stock FROM shop WHERE id = 'tea'", expect: {stock: 10}}
  - say: "The stock is 10, not 5: the increment was applied twice."
  - say: Repeat both with coffee, as a transaction with a ClientRequestToken.
  - fault: request --effect lost-response --table shop --nth 1
  - transaction: ["UPDATE shop SET stock = stock + 5 WHERE id = 'coffee'"]
    token: delivery-17
    expect: error
  - transaction: ["UPDATE shop SET stock = stock + 5 WHERE id = 'coffee'"]
    token: delivery-17
    expect: ok
  - {sql: "SELECT stock FROM shop WHERE id = 'coffee'", expect: {stock: 5}}
  - say: The stock is 5. DynamoDB recognizes the token for ten minutes, and applies the write once.
next:
  run lost-response: as an experiment
  up --detach: or by hand
  load: a table with traffic
  fault request --effect lost-response --nth 1: lose one response
  faults: see the request
