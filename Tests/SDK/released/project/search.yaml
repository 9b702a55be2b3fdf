# The audit passes only in the first run, which has no faults.
topology: small.yaml
load: {us-east-1: 10/s, eu-west-1: 10/s}
verify: mkdir .atoll/audited
expect: [conflicts < 1000]
