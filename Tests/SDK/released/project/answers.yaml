# Each copy sells every seat once and hides it from the first read, so timing decides nothing.
topology: small.yaml
tables: [{name: shop, key: pk}]
services: {api: {command: python3 seats.py, health: /health}}
router: {service: api, policy: latency, checks: none}
outside: {mail: {once: $.seat, idempotent: $.key}}
customers:
  regions: all
  rate: 4/s
  journey:
    - {call: "POST /seats/{shared}", retries: 1, save: {seat: header Location}, timeout: 30s}
    - {call: "GET {seat}", recheck: 30s, timeout: 30s}
    - {call: "GET {seat}", fresh: true, timeout: 30s}
steps: [{at: 2s, fault: slow us-east-1 rest --latency 10ms --for 1s}]
expect: [wrong answers = 0, repeated of mail = 0, stale reads = 0]
