# A shop opens at nine, and its write rate jumps tenfold. Auto scaling sees only consumed capacity,
# so it scales up in steps, each after a two-minute alarm. In the evening capacity follows the load
# down until the day's four decreases are used up.
#
# Source: "Managing throughput capacity automatically with DynamoDB auto scaling", Developer Guide.
# Learn: target tracking follows a ramp, not a step. For a predictable step, uncomment `schedule`.
title: Ten times the writes at nine o'clock
scaling: {min: 150, max: 4000, target: 70%}
# schedule:
#   - {when: "cron(55 8 * * ? *)", min: 1500}
#   - {when: "cron(15 9 * * ? *)", min: 150}
load:  # write units a second
  - {at: 0h, units: 100}
  - {at: 9h, units: 1000}
  - {at: 17h, units: 100, over: 3h}
expect:
  - reaction < 5m
  - throttled > 5m
  - shortage < 30m
  - refused < 3%
