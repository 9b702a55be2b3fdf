regions: [us-east-1, us-east-2, eu-west-1]
consistency: both
load: {us-east-1: 10/s, eu-west-1: 10/s, items: shared, keys: 3, reading: strong}
steps: [{at: 1s, fault: partition eu-west-1 rest --for 2s}]
expect: [lost = 0]
