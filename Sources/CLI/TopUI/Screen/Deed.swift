import CommandKit
public import JSON

/// Something that a key asked the cluster for, and what came of it.
public struct Deed: Equatable, Sendable {
    public enum State: Equatable, Sendable {
        case asked
        /// It is so, and this was measured.
        case done(String)
        /// It is in force, and no probe has shown that.
        case unproved(String)
        case refused(String)
    }

    /// `cut us-east-1 ⇄ eu-west-1`.
    public var text: String
    /// On the film's clock.
    public var askedAt: UInt64
    public var state = State.asked

    public init(text: String, askedAt: UInt64, state: State = .asked) {
        self.text = text
        self.askedAt = askedAt
        self.state = state
    }

    /// In one line, as it stands.
    func line(now: UInt64) -> (text: String, look: Look) {
        switch self.state {
        case .asked:
            let span = TopFigures.span(now - min(self.askedAt, now))
            return ("… \(self.text): requested, verifying  \(span)", .warning)
        case .done(let proof): return ("✓ \(self.text): \(proof)", .good)
        case .unproved(let proof): return ("? \(self.text): \(proof)", .warning)
        case .refused(let reason): return ("✗ \(self.text): \(reason)", .bad)
        }
    }

    /// Reads what the control API answered.
    public mutating func end(_ status: Int, _ json: JSONValue) {
        guard status == 200 else {
            let problems = json.list("healed").compactMap { $0["problem"]?.string }
            let told = json["error"]?.string.map { [$0] } ?? problems + json.texts("left")
            self.state = .refused(told.first ?? "the cluster returned status \(status)")
            return
        }
        guard let healed = json["healed"]?.array else {
            self.state = Self.state(of: json, after: "\(json["id"]?.string ?? "?"), ")
            return
        }
        let names = healed.compactMap { $0["id"]?.string }
        switch healed.count {
        case 0: self.state = .done("no active faults")
        case 1: self.state = Self.state(of: healed[0])
        default: self.state = .done(TopFigures.list(names) + "; no active faults")
        }
    }

    /// What was measured first.
    private static func state(of fault: JSONValue, after name: String = "") -> State {
        guard let proof = fault.list("measurements").first.map({ Proof($0) }) else {
            return .unproved(name + "nothing was measured")
        }
        return proof.isProved ? .done(name + proof.outcome) : .unproved(name + proof.outcome)
    }
}
