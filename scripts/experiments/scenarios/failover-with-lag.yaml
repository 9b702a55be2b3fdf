# The standby takes over while the primary's writes of the last 2 s are still in flight.
title: An operator fails over while replication takes 2 s longer
requires: [standby, router]
steps:
  - {at: 3s, fault: "slow ${primary} rest --latency 2s --for ${outage}"}
  - {at: 4s, do: "route off ${primary}"}
  - {after: "${outage}", do: "route on ${primary}"}
