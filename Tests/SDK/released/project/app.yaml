# Fails in several ways at once, so that every part of the report has content.
topology: small.yaml
tables: [table.json]
parameters: {AUDIT: "false"}
services:
  api: {command: python3 api.py, health: /health}
  job:
    command: env > "$ATOLL_RUN_DIR/service.env"; sleep 3
    regions: [eu-west-1]
    restart: true
router: {service: api, policy: failover, interval: 500ms, threshold: 2, ttl: 1s}
probe: {url: "/calls/{n}", rate: 10}
after-start: env > "$ATOLL_RUN_DIR/after-start.env"
steps:
  - {at: 1s, fault: pause-replication us-east-1 --for 11s}
  - {at: 2s, fault: region-down us-east-1 --shape dead --for 4s}
verify: env > "$ATOLL_RUN_DIR/verify.env"; $AUDIT
expect: [rto < 100ms, lost = 0]
scenarios:
  no-fault: {expect: [lost < 1000]}
  errors: {expect: [rto < 100ms, lost > 1000]}
