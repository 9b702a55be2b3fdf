# Clients return to a region that lacks their writes, and a fast clock makes older writes win.
topology: small.yaml
load: {us-east-1: 20/s, items: shared, keys: 3}
steps:
  - {at: 1s, fault: partition us-east-1 rest --for 5s}
  - {at: 1s, fault: clock eu-west-1 --offset +5s --for 5s}
  - {at: 2s, do: fail-over us-east-1 to eu-west-1}
  - {at: 4s, do: fail-over eu-west-1 to us-east-1}
expect: [lost = 0]
