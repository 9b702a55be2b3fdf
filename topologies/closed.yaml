# One region behind closed doors: signatures are checked, IAM policies enforced, all calls written down.
# docs/SECURITY.md shows what to do with it; docs/TOPOLOGY.md lists every key.

regions:
  - us-east-1

security:
  signatures: checked
  policies: enforced
  audit: all
