regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /shifts, body: {doctors: [day, night]}, save: {id: $.id}}
    - POST /shifts/{id}/leave/day
    - {call: "GET /shifts/{id}", match: staffed, recheck: true}
  others:
    colleague: ["POST /shifts/{id}/leave/night"]
