title: A retry storm
summary: Retries keep a region down after the outage has ended, and shedding cures it.
regions: [us-east-1, eu-west-1]
steps:
  - say: >-
      Clients send 100 requests per second, half of them to each region. A region can serve 60. A
      client waits for one second, and retries three times.
  - load: {rate: 100/s, reads: 100%, failover: true, capacity: 60/s, retries: 3}
  - {show: load, until: {served: "> 90"}}
  - say: us-east-1 fails for four seconds, and its clients move to eu-west-1. Then they return.
  - fault: endpoint us-east-1 --shape refuse
  - wait: 4s
  - heal: all
  - wait: 6s
  - {show: load, until: {served: "< 70"}}
  - say: >-
      The outage is over, but the load is not served. An overloaded region works for clients that
      have left, and their retries keep its queue growing.
  - say: Start again, and reject each request that would wait for over 500 ms. Repeat the outage.
  - load: {rate: 100/s, reads: 100%, failover: true, capacity: 60/s, retries: 3, shed: 500ms}
  - fault: endpoint us-east-1 --shape refuse
  - wait: 4s
  - heal: all
  - wait: 2s
  - {show: load, until: {served: "> 90"}}
  - load: stop
  - say: The load is served again. The queue stayed short, so eu-west-1 wasted no work.
next:
  run retry-storm --set budget=10%: an experiment with another cure
  run retry-storm --set shed=500ms: or with this one
