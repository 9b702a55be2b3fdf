# One secured region: signatures are checked, IAM policies are enforced, and all calls are audited.
# Internal ports require authentication, so other users of this machine cannot bypass the gateway.
# docs/how-to/security.md has examples; docs/reference/topology.md lists every key.

regions:
  - us-east-1

security:
  signatures: checked
  policies: enforced
  audit: all
  inside: closed
