# A replica without write capacity throttles its clients, and replicated writes wait behind them.
# After the heal, that backlog drains through the capacity that production's writes leave.
title: An operator fails over to a replica that is throttled
requires: [standby, router, production]
steps:
  - {at: 3s, fault: "pause-replication ${primary} ${standby} --for ${outage}"}
  - at: 3s
    fault: >-
      endpoint ${standby} --shape errors --error ProvisionedThroughputExceededException
      --operation writes --share 50% --for ${outage}
  - {at: 4s, do: "route off ${primary}"}
  - {after: "${outage}", do: "route on ${primary}"}
