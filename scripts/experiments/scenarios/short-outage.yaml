# The outage ends as soon as all customers have moved. Its retries may outlast it.
title: The primary region fails briefly
requires: [production]
steps:
  - {at: 3s, fault: "region-down ${primary} --shape dead --for ${switchover}"}
