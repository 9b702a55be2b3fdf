# An order's number decides its fate, and a step calls the runbook, so timing decides neither.
topology: small.yaml
tables: [{name: shop, key: pk}]
parameters: {AUDIT: "true"}
services: {api: {handler: orders.main, timeout: 30s}}
router: {service: api, policy: failover, checks: none, ttl: 1s}
operator: {after: 10m, run: 'env > "$ATOLL_RUN_DIR/runbook.env"; atoll route off $ATOLL_FAILED_REGION'}
customers:
  rate: 5/s
  journey:
    - {call: POST /orders, body: {n: {n}}, save: {id: $.id}, timeout: 30s}
    - {call: "GET /orders/{id}", match: "order {n}", recheck: true, timeout: 30s}
steps: [{at: 2s, do: route off us-east-1}]
verify: $AUDIT
expect: [missing = 0]
