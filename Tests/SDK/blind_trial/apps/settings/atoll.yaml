regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: "PUT /users/user-{n}/settings", body: {language: finnish}}
    - {call: "GET /users/user-{n}/settings", match: finnish, recheck: true}
