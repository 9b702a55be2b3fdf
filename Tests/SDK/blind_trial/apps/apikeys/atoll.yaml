regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /keys, body: {owner: "shop-{n}"}, save: {key: $.key}}
    - {call: GET /report, headers: {X-Api-Key: "{key}"}}
    - DELETE /keys/{key}
    - {call: GET /report, headers: {X-Api-Key: "{key}"}, status: 401, recheck: true}
