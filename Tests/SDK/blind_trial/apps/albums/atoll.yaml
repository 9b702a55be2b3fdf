regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /albums, body: {title: "trip-{n}"}, save: {id: $.id}}
    - {call: "POST /albums/{id}/photos", body: {file: beach.jpg}, save: {photo: $.photo}}
    - DELETE /albums/{id}
    - {call: "GET /albums/{id}/photos/{photo}", status: 404, recheck: true}
