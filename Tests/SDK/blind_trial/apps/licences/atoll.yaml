regions: [us-east-1, us-east-2, us-west-2]
consistency: strong
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /teams, body: {seats: 5}, save: {id: $.id}}
    - {call: "PUT /teams/{id}/members/user-{n}", retries: 3}
    - {call: "GET /teams/{id}", match: '"free":4', recheck: true}
