regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /subscribers, body: {email: "reader-{n}@example.com"}, save: {id: $.id}}
    - POST /subscribers/{id}/unsubscribe
    - {call: "GET /subscribers/{id}", match: withdrawn, recheck: true}
  others:
    tracker: [{call: "POST /subscribers/{id}/opens", body: {campaign: spring}}]
