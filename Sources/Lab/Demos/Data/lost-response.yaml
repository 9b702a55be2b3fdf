title: A lost response
summary: A write succeeds but returns an error, and its retry applies too.
regions: 1
number: stock
actions:
  lose-response:
    - fault: request --effect lost-response --table {table} --operation {lose-response} --nth 1
setup: [prepare: {tea: 0, coffee: 0}]
readings: {tea: {get: tea}, coffee: {get: coffee}}
steps:
  - text: Add 5 to the stock of tea. The response gets lost.
    button: Add 5
    run:
      - lose-response: UpdateItem
      - {add: {tea: 5}, fails: true}
      - {get: tea, is: 5, as: stock}
    result: The client received an error, but the stock is already {stock}.
  - text: An SDK retries that error automatically.
    button: Retry
    run:
      - add: {tea: 5}
      - {get: tea, is: 10, as: stock}
    mark: {reading: tea, in: $a, text: added twice}
    result: "The stock is {stock}, not 5: the increment was applied twice."
  - text: Repeat both with coffee, as a transaction with a ClientRequestToken.
    button: Add 5, and retry
    run:
      - lose-response: TransactWriteItems
      - {transact: {coffee: 5}, token: $table, fails: true}
      - {transact: {coffee: 5}, token: $table}
      - {get: coffee, is: 5, as: stock}
    result: >-
      The stock is {stock}. DynamoDB recognizes the token for ten minutes, and applies the write
      once.
next:
  run lost-response: as an experiment
  up --detach: or by hand
  load: a table with traffic
  fault request --effect lost-response --nth 1: lose one response
  faults: see the request
