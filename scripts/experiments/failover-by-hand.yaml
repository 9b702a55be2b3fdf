# A region answers too late for its clients, and in time for its health checks. Nothing happens until
# somebody switches its routing control off.
#
# Source: AWS, "Advanced Multi-AZ Resilience Patterns" on gray failures, and the routing controls of
# Application Recovery Controller. Learn: checks that are more patient than your clients see nothing,
# and then most of the outage is the time that people take to decide.
title: us-east-1 is slow, its checks pass, and somebody switches
regions: [us-east-1, eu-west-1]
global-endpoint: {policy: failover, interval: 2s, timeout: 2s, threshold: 3, ttl: 1s}
load: {us-east-1: 100/s}
steps:
  - {at: 1s, fault: endpoint us-east-1 --shape slow --latency 1200ms --for 9s}
  - {at: 5s, do: route off us-east-1}
expect:
  - failover detection < 1500ms
  - failover decision > 2s
  - failover redirection < 1500ms
  - failover < 7s
  - converged < 5s after heal
