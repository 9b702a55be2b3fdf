# One region behind closed doors: signatures are checked, IAM policies enforced, all calls written down.
# Other users of this machine cannot go round the door.
# docs/how-to/security.md shows what to do with it; docs/reference/topology.md lists every key.

regions:
  - us-east-1

security:
  signatures: checked
  policies: enforced
  audit: all
  inside: closed
