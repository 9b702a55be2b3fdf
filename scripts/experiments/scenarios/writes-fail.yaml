# A health check that only reads still passes.
title: Writes fail in the primary region, but reads work
steps:
  - at: 3s
    fault: endpoint ${primary} --shape errors --operation writes --for ${outage}
