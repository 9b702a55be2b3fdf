regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - call: POST /members/member-{n}/receipts
      body: {receipt: "receipt-{n}", points: 40}
      retries: 3
    - {call: "GET /members/member-{n}", match: '"points":40', recheck: true}
