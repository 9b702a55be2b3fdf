# The standby takes over without the primary's last writes, and both regions serve for one TTL.
title: An operator fails over during a partition
requires: [standby, router]
steps:
  - {at: 3s, fault: "partition ${primary} rest --for ${outage}"}
  - {at: 4s, do: "route off ${primary}"}
  - {after: "${outage}", do: "route on ${primary}"}
