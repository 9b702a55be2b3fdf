# Only checked, never run. It has the words and forms that no error lists.
topology: small.yaml
replication: aws-tail
tables: [{name: shop, key: "pk:B", sort: "at:N"}]
services:
  api: {handler: orders.main, payload: "2.0"}
  cart: {command: python3 api.py, provides: [sqs, sns, s3]}
router: {service: api, routes: {/cart: cart}, checks: none, keep-alive: follow-dns}
operator: {after: 3s, failback: {after: 1s, run: "true"}}
customers:
  regions: all
  count: 10
  journey:
    - POST /users/{uuid}
    - {url: "/seats/{shared}", method: PUT, body: '{"n": {n}}', status: "2xx,409", after: 10ms}
    - {call: GET /cart, headers: {X-User: "{uuid}"}, save: {id: "$.orders[0].id"}}
steps: [{at: 1s, fault: partition us-east-1 rest --services-only --for 2s}]
expect: [rto < 10s, dropped < 5, lost except prefix health except prefix lease = 0]
