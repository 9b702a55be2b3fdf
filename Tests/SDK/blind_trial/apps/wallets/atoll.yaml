regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /wallets, body: {balance: 100}, save: {id: $.id}}
    - {call: "POST /wallets/{id}/payments", body: {payment: "lunch-{n}", amount: 30}, retries: 3}
    - {call: "GET /wallets/{id}", match: "lunch-{n}", recheck: true}
  others:
    partner: [{call: "POST /wallets/{id}/payments", body: {payment: "taxi-{n}", amount: 50}}]
