topology: small.yaml
parameters: {AUDIT: "true"}
load: {us-east-1: 20/s}
steps: [{at: 500ms, run: "true"}]
verify: $AUDIT
expect: [lost = 0]
