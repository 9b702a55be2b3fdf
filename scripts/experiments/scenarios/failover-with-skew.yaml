# The primary's last writes win conflicts with the standby's first ones.
title: An operator fails over while DynamoDB's clocks run 2 s ahead in the primary region
requires: [standby, router]
steps:
  - {at: 3s, fault: "clock ${primary} --offset +2s --for ${outage}"}
  - {at: 4s, do: "route off ${primary}"}
  - {after: "${outage}", do: "route on ${primary}"}
