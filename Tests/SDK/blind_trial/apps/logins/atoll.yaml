regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /logins, body: {user: "user-{n}"}, save: {id: $.id, first: $.token}}
    - {call: "POST /logins/{id}/refresh", body: {token: "{first}"}, save: {second: $.token}}
    - {call: "POST /logins/{id}/refresh", body: {token: "{second}"}}
    - {call: "GET /logins/{id}", match: active, recheck: true}
