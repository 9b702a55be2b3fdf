# A region refuses connections, so clients see the failure immediately.
#
# Source: a load balancer without a healthy target.
# Learn: compare the detection time with lose-a-region. Failing fast saves each request a second.
title: us-east-1 refuses connections for 20 s
regions: [us-east-1, eu-west-1]
load: {us-east-1: 200/s, eu-west-1: 50/s}
steps:
  - {at: 5s, fault: region-down us-east-1 --shape refuse --for 20s}
expect:
  - detection < 500ms
  - unavailable in eu-west-1 = 0
  - lost = 0
  - converged < 5s after heal
