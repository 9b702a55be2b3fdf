# Customers who see errors reload, so the standby gets more than both regions' usual load.
title: Customers surge while the primary region is down
requires: [standby, production]
parameters: {surge: x1.5}
steps:
  - {at: 3s, fault: "region-down ${primary} --shape dead --for ${outage}"}
  - {at: 3s, do: "surge ${surge} for ${outage}"}
