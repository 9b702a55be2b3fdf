# A region's DNS record is empty. Its nodes are well and open connections go on working; new ones
# fail. The replica elsewhere serves, while replication to and from the region stands.
#
# Source: AWS's summary of 19 and 20 October 2025, https://aws.amazon.com/message/101925/. Learn: a
# pool of open connections hides the outage, so that only a part of the requests fails; and resolvers
# keep an empty answer as they keep any other, so that clients follow later than the name.
title: The DNS record of us-east-1 is empty
regions: [us-east-1, eu-west-1]
global-endpoint: {policy: latency, interval: 1s, threshold: 4, ttl: 1s, negative-ttl: 5s}
load: {us-east-1: 100/s, eu-west-1: 50/s, reconnects: 20%}
steps:
  - {at: 1s, fault: empty-dns us-east-1 --for 9s}
  - {at: 1s, fault: pause-replication us-east-1 --for 9s}
expect:
  # Most are served, and not all.
  - availability in us-east-1 > 80%
  - availability in us-east-1 < 97%
  - unavailable in eu-west-1 = 0
  - failover redirection > 500ms
  - failover < 7s
  - lag max > 5s
  # Who has moved writes over items whose latest versions are still held up.
  - lost > 0
  - converged < 5s after heal
