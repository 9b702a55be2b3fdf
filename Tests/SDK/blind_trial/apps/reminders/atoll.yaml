regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /reminders, body: {text: "dentist-{n}", delay: 1}, save: {id: $.id}}
    - {call: "GET /reminders/{id}", match: "dentist-{n}", recheck: true}
outside:
  sms: {once: $.reminder, idempotent: $.key}
