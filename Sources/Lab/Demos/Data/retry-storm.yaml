title: A retry storm
summary: Retries keep a region down after the outage has ended, and shedding cures it.
affects: all of {a}, and the traffic generator of atoll load
actions:
  # Starts clients that fail over and retry, and that shed after so many milliseconds if given.
  traffic:
    - value:
        table: $table
        regions: [$a, $b]
        rate: 100
        readPercent: 100
        failover: true
        capacity: 60
        retries: 3
      plus: $traffic
    - {http: POST /v1/load, body: $it, undo: {http: DELETE /v1/load}, log: ""}
  # Returns how many of the next 100 requests are served.
  goodput:
    - {http: GET /v1/load, select: $it.regions.reads.sum(), as: earlier, log: ""}
    - sleep: 1000
    - http: GET /v1/load
      select: $it.regions.reads.sum()
      minus: $earlier
      log: requests served in one second → {it}
  # Takes the first region down until the second is overloaded, and waits for its clients' return.
  outage:
    - {fault: "endpoint {a} --shape refuse", as: failure}
    - sleep: 4000
    - {http: "DELETE /v1/faults/{failure.id}", log: "atoll heal {failure.id}"}
    - {http: GET /v1/load, select: $it.regions.0.servedBy, is: $a, waits: true, log: ""}
setup:
  - http: GET /v1/load
    select: $it.isRunning
    is: false
    otherwise: "Stop the generated traffic first: atoll load --stop"
  - prepare: {}
readings: {items: {count: $table}}
steps:
  - text: >-
      Clients send 100 requests per second, half of them to each region. A region can serve 60. A
      client waits for one second, and retries three times.
    button: Start traffic
    run: [{traffic: {}}, {goodput: now, above: 90, waits: true, as: usual}]
    result: About {usual} requests per second are served.
  - text: "{a} fails for four seconds, and its clients move to {b}. Then they return."
    button: Fail and recover
    run: [outage: now, sleep: 3000, {goodput: now, below: 70, waits: true, as: storm}]
    result: >-
      The outage is over, but {storm} of 100 requests are served. An overloaded region works for
      clients that have left, and their retries keep its queue growing.
  - text: Start again, and reject each request that would wait for over 500 ms. Repeat the outage.
    button: Shed load
    run:
      - traffic: {shedMs: 500}
      - outage: now
      - sleep: 2000
      - {goodput: now, above: 90, waits: true, as: cured}
    result: >-
      About {cured} requests per second are served again. The queue stayed short, so {b} wasted no
      work.
next:
  run retry-storm --set budget=10%: an experiment with another cure
  run retry-storm --set shed=500ms: or with this one
