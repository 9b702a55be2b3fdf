topology: small.yaml
parameters: {fault: region-down us-east-1 --for 2s}
load: {us-east-1: 20/s, eu-west-1: 20/s, items: shared, keys: 3}
steps: [{at: 1s, fault: "${fault}"}]
expect: [rto < 5s, availability > 10%, lost < 1000]
