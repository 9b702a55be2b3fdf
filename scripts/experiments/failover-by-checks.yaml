# A region falls silent. Health checks notice, the name leads elsewhere, and clients follow when the
# answer that they hold has expired.
#
# Source: Route 53, "How Amazon Route 53 determines whether a health check is healthy". Learn: a
# failover takes interval × threshold, a time to live and a client's time-out, and none of that is the
# database's. Here it is seconds; with checks 30 s apart and a time to live of 60 s it is minutes.
title: Health checks take clients away from a silent us-east-1
regions: [us-east-1, eu-west-1]
global-endpoint: {policy: failover, interval: 1s, timeout: 500ms, threshold: 3, ttl: 2s}
load: {us-east-1: 100/s}
steps:
  - {at: 1s, fault: region-down us-east-1 --shape silent --for 9s}
expect:
  # Three checks, the first of which may be almost a second away.
  - failover detection > 2s
  - failover detection < 4s
  - failover redirection < 2500ms
  - failover < 7500ms
  - late < 1s
  - converged < 5s after heal
