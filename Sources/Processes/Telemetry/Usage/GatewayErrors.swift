import CommandKit
import JSON

/// What is new among the errors that the gateway has answered with instead of a node.
struct GatewayErrors {
    private struct Row: Hashable {
        var subject: UsageSubject
        var operation: String
        var ending: String
    }

    private var epoch: UInt64 = 0
    private var seen: [Row: UInt64] = [:]

    /// Takes the gateway's counts; an answer that was overtaken adds nothing.
    mutating func take(_ answer: JSONValue, into round: inout UsageRound) {
        guard answer.count("epoch") >= self.epoch else { return }
        if answer.count("epoch") > self.epoch {
            (self.epoch, self.seen) = (answer.count("epoch"), [:])
        }
        for entry in answer.list("errors") {
            guard let region = entry["region"]?.string,
                let subject = UsageSubject(entry, in: region),
                let operation = entry["operation"]?.string, let ending = entry["ending"]?.string
            else { continue }
            let row = Row(subject: subject, operation: operation, ending: ending)
            let (count, before) = (entry.count("count"), self.seen[row] ?? 0)
            guard count > before else { continue }
            self.seen[row] = count
            round.add(
                requests: ["operation": .string(operation), ending: .integer(count - before)],
                of: subject
            )
        }
    }
}
