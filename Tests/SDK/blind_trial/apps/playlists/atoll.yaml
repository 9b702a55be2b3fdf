regions: [us-east-1, eu-west-1]
parameters: {VARIANT: flawed}
tables: [{name: data, key: id, sort: part}]
services:
  api: {command: python3 app.py, health: /health, env: {PYTHONPATH: ..}}
router: api
customers:
  regions: all
  journey:
    - {call: POST /playlists, body: {title: "party-{n}"}, save: {id: $.id}}
    - {call: "POST /playlists/{id}/tracks", body: {track: blue-train}}
    - {call: "GET /playlists/{id}", match: blue-train, recheck: true}
  others:
    friend: [{call: "POST /playlists/{id}/tracks", body: {track: so-what}}]
