import ControlAPI

/// Computes the increments of the errors that the gateway itself has returned.
struct GatewayErrors {
    private struct Row: Hashable {
        var subject: UsageSubject
        var operation: String
        var ending: String
    }

    private var epoch: UInt64 = 0
    private var seen: [Row: UInt64] = [:]

    /// Adds the increase since the last response; a stale response adds nothing.
    mutating func take(_ answer: GatewayAPI.Usage, into round: inout UsageRound) {
        guard answer.epoch >= self.epoch else { return }
        if answer.epoch > self.epoch {
            (self.epoch, self.seen) = (answer.epoch, [:])
        }
        for entry in answer.errors {
            let subject = UsageSubject(region: entry.region, table: entry.table)
            let row = Row(subject: subject, operation: entry.operation, ending: entry.ending)
            let (count, before) = (entry.count, self.seen[row] ?? 0)
            guard count > before else { continue }
            self.seen[row] = count
            let requests = NodeAPI.Usage.Requests {
                $0.operation = entry.operation
                if entry.ending == "throttled" { $0.throttled = count - before }
                if entry.ending == "systemErrors" { $0.systemErrors = count - before }
            }
            round.add(requests: requests, of: subject)
        }
    }
}
