regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: "PUT /patients/patient-{n}/address", body: {street: Old Road}}
    - call: PUT /patients/patient-{n}/address
      body: {street: New Lane}
      save: {version: $.version}
    - call: POST /patients/patient-{n}/deliveries
      body: {medicine: insulin, address: "{version}"}
      save: {id: $.id}
    - {call: "GET /deliveries/{id}", match: New Lane, recheck: true}
