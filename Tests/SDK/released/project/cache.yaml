regions: [us-east-1, eu-west-1]
dax: {nodes: 1}
load: {us-east-1: 20/s, reads: 80%, items: shared, keys: 3}
steps: [{at: 1s, fault: pause-replication us-east-1 --for 2s}]
expect: [hits > 1%]
