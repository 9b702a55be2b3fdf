import ControlAPI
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

    /// Takes the response to a heal or an injection.
    public mutating func end(_ status: Int, _ json: JSONValue) {
        let report = try? json.decoded(as: HealReport.self)
        guard status == 200 else {
            let problems = report.map { $0.healed.compactMap(\.problem) + $0.left }
            let told = (try? json.decoded(as: APIError.Body.self))?.error ?? problems?.first
            self.state = .refused(told ?? "the cluster returned status \(status)")
            return
        }
        guard let healed = report?.healed else {
            let fault = try? json.decoded(as: FaultStatus.self)
            self.state = Self.state(of: fault, after: "\(fault?.id ?? "?"), ")
            return
        }
        switch healed.count {
        case 0: self.state = .done("no active faults")
        case 1: self.state = Self.state(of: healed[0])
        default: self.state = .done(TopFigures.list(healed.map(\.id)) + "; no active faults")
        }
    }

    /// What was measured first.
    private static func state(of fault: FaultStatus?, after name: String = "") -> State {
        guard let proof = fault?.measurements.first.map({ Proof(JSONValue(encoding: $0)) }) else {
            return .unproved(name + "nothing was measured")
        }
        return proof.isProved ? .done(name + proof.outcome) : .unproved(name + proof.outcome)
    }
}
