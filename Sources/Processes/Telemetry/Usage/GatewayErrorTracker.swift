import ControlAPI

/// Computes the increments of the errors that the gateway itself has returned.
struct GatewayErrorTracker {
    private struct CounterKey: Hashable {
        var subject: TableOrIndexID
        var operation: String
        var counterName: String
    }

    private var epoch: UInt64 = 0
    private var seen: [CounterKey: UInt64] = [:]

    /// Adds the increase since the last response; a stale response adds nothing.
    mutating func addNewErrorCounts(
        from response: GatewayAPI.ErrorCountReport,
        to round: inout UsagePollResult
    ) {
        guard response.epoch >= self.epoch else { return }
        if response.epoch > self.epoch {
            (self.epoch, self.seen) = (response.epoch, [:])
        }
        for entry in response.errors {
            let subject = TableOrIndexID(region: entry.region, table: entry.table)
            let row = CounterKey(
                subject: subject,
                operation: entry.operation,
                counterName: entry.ending
            )
            let (count, before) = (entry.count, self.seen[row] ?? 0)
            guard count > before else { continue }
            self.seen[row] = count
            let requests = NodeAPI.UsageMetrics.OperationMetrics {
                $0.operation = entry.operation
                if entry.ending == "throttled" { $0.throttled = count - before }
                if entry.ending == "systemErrors" { $0.systemErrors = count - before }
            }
            round.add(requests: requests, of: subject)
        }
    }
}
