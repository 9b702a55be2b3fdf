/// What a checker says about a history, and why.
///
///     let report = Judge.judge(history)                       // all that the history allows
///     let report = Judge.judge(history, CheckPlan(checks: [.linearizability]))
///     if case .invalid(let counterexample) = report.verdict { show(counterexample.text) }
///
/// Three values: a search that ran out of its budget says so and is never taken for a pass. The
/// checkers know histories only; they share no code with what they judge.
public enum Verdict: Equatable, Sendable {
    case valid
    case invalid(Counterexample)
    /// Neither, and why.
    case unknown(String)

    public var isValid: Bool { self == .valid }

    public var isInvalid: Bool {
        if case .invalid = self { true } else { false }
    }

    /// The verdict about both: wrong beats unknown beats good, the former of two alike stays.
    public func combined(with other: Verdict) -> Verdict {
        switch (self, other) {
        case (.invalid, _): self
        case (_, .invalid): other
        case (.unknown, _): self
        case (.valid, _): other
        }
    }
}

/// Few events that cannot all be, in plain text.
public struct Counterexample: Equatable, Sendable {
    /// One sentence.
    public var summary: String
    /// The events, in the order in which they were seen.
    public var lines: [String]

    public init(_ summary: String, _ lines: [String] = []) {
        self.summary = summary
        self.lines = lines
    }

    public var text: String {
        ([self.summary] + self.lines.map { "  " + $0 }).joined(separator: "\n")
    }
}

/// A number that a check found on its way.
public struct Figure: Equatable, Sendable {
    public enum Unit: Sendable { case count, nanoseconds }

    public var name: String
    public var value: UInt64
    public var unit: Unit

    public init(_ name: String, _ value: Int) {
        self.name = name
        self.value = UInt64(max(0, value))
        self.unit = .count
    }

    public init(_ name: String, nanoseconds: UInt64) {
        self.name = name
        self.value = nanoseconds
        self.unit = .nanoseconds
    }
}

/// What one check found.
public struct CheckResult: Equatable, Sendable {
    public var check: Check
    public var verdict: Verdict = .valid
    /// How many of the check's subjects were judged: keys, decisions, reads, as ``Check/subject``.
    public var judged = 0
    /// How many were found wrong; the verdict tells of one.
    public var violations = 0
    public var figures: [Figure] = []
    /// Things that are legal and worth knowing, such as conflicts; at most ``listedMax``.
    public var listed: [String] = []
    /// There were more.
    public internal(set) var isCut = false

    public static let listedMax = 20

    public init(_ check: Check) { self.check = check }

    public func figure(_ name: String) -> UInt64? { self.figures.first { $0.name == name }?.value }

    /// Counts a violation; the counterexample with the fewest lines is kept.
    mutating func violate(_ summary: String, _ lines: [String]) {
        self.violations += 1
        if case .invalid(let known) = self.verdict, known.lines.count <= lines.count { return }
        self.verdict = .invalid(Counterexample(summary, lines))
    }

    mutating func list(_ line: @autoclosure () -> String) {
        if self.listed.count < Self.listedMax {
            self.listed.append(line())
        } else {
            self.isCut = true
        }
    }
}

/// What all checks of a plan found.
public struct CheckReport: Equatable, Sendable {
    public var results: [CheckResult]
    /// Checks without a result, because no final states are there to judge.
    public var leftOut: [Check] = []
    /// Acknowledged writes that another version overwrote; nil if conflicts were not checked.
    var lostToConflicts: Int?

    /// Wrong if one check is, else unknown if one is.
    public var verdict: Verdict { self.results.reduce(.valid) { $0.combined(with: $1.verdict) } }

    public subscript(check: Check) -> CheckResult? { self.results.first { $0.check == check } }

    /// Reports the writes lost to conflicts, which a passing verdict does not rule out.
    public var conflictSummary: String {
        let count =
            switch self.lostToConflicts {
            case nil: "Writes lost to conflicts were not counted: use --lww on a full recording."
            case 1?: "1 acknowledged write was lost to conflicts."
            case let lost?: "\(lost) acknowledged writes were lost to conflicts."
            }
        return count + "\nDynamoDB allows such losses: in an eventually consistent (MREC) global "
            + "table the last writer wins."
    }

    /// What the verdict means, and what it does not speak of.
    public var conclusion: String {
        let names = { (checks: [Check]) in checks.map(\.rawValue).joined(separator: ", ") }
        switch self.verdict {
        case .valid where self.leftOut.isEmpty: return "all checks passed"
        case .valid:
            return "all checks that ran passed; skipped because the files have no final states: "
                + names(self.leftOut)
        case .invalid:
            return "violations of " + names(self.results.filter(\.verdict.isInvalid).map(\.check))
        case .unknown:
            let known = "no violation was found, but some checks could not complete"
            let open = self.results.filter { $0.judged == 0 && !$0.verdict.isValid }
            guard case .unknown(let why) = open.first?.verdict else { return known }
            let alike = open.filter { $0.verdict == .unknown(why) }.map(\.check)
            return known + "; not checked: \(names(alike)), because \(why)"
        }
    }
}
