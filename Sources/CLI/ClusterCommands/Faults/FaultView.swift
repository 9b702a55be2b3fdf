public import CommandKit
public import ControlAPI

/// Formats faults and their measurements as text.
public struct FaultView {
    let style: TextStyle
    /// The options that select the cluster in suggested commands.
    let choice: String

    public init(_ style: TextStyle, choice: String) {
        self.style = style
        self.choice = choice
    }

    public func injected(_ fault: FaultStatus) -> String {
        let id = fault.id
        var text = "\(self.style.bold(id)) \(fault.title)\n"
        text += self.table(of: fault.measurements)
        if let delay = fault.startDelayMs, delay >= Self.notableDelayMilliseconds {
            text += "  took full effect after \(Self.duration(fault.startDelayMs))\n"
        }
        if fault.everyMs != nil {
            let count = fault.count.map { ", " + Figures.count($0, "time") + " in all" }
            text += "  repeats every \(Self.duration(fault.everyMs))\(count ?? "")\n"
        } else if fault.kind == FaultSpec.Kind.restart.rawValue {
            return text
        }
        if fault.ended == true {
            return text + "  ended; it was active for \(Self.duration(fault.activeMs))\n"
        }
        guard fault.remainingMs != nil else {
            return text + self.style.dim("  heal it: atoll heal \(id)\(self.choice)\n")
        }
        return text + "  heals automatically in \(Self.duration(fault.remainingMs))\n"
    }

    /// A process that needs longer than this to confirm a fault is stalled, not just busy.
    private static let notableDelayMilliseconds: UInt64 = 1_000

    public func healed(_ report: HealReport, isAll: Bool) -> String {
        var text = ""
        let healed = report.healed
        for fault in healed {
            let id = fault.id
            if let problem = fault.problem {
                let isRetried = fault.healing
                text += self.style.red(isRetried ? "not healed " : "not recovered after ")
                text += "\(id): \(problem)\(isRetried ? "; Atoll keeps trying" : "")\n"
            } else {
                let end = fault.endedBefore
                text += Self.text(end) + "\(self.style.bold(id)) \(fault.title)\n"
            }
            text += self.table(of: fault.measurements)
        }
        if isAll {
            if healed.isEmpty { text += "no faults to heal\n" }
            for node in report.started ?? [] {
                text += "restarted \(node)\n"
            }
            let left = report.left
            text +=
                left.isEmpty
                ? self.style.green("No active faults. ")
                    + "Links, clocks, replication, processes and endpoints match the topology.\n"
                : left.map { self.style.red("not recovered: ") + $0 + "\n" }.joined()
        }
        return text
    }

    /// Describes how a fault ended; nil means that this command healed it.
    private static func text(_ end: FaultStatus.End?) -> String {
        switch end {
        case nil: "healed "
        case .byItself: "already expired: "
        case .healed: "already healed by another command: "
        case .restarted: "already ended when its nodes were restarted: "
        case .removed: "already ended when its target left the cluster: "
        case .withoutEffect: "did not take effect and was rolled back: "
        }
    }

    public func list(_ faults: [FaultStatus]) -> String {
        guard !faults.isEmpty else { return "No active faults.\n" }
        var table = ReportTable(headings: ["id", "fault", "age", "heals in", "effect"])
        for fault in faults {
            table.row([
                .plain(fault.id), .plain(fault.title),
                .number(Self.duration(fault.ageMs)),
                .number(Self.remaining(fault)), Self.effect(fault),
            ])
        }
        return table.rendered(self.style)
            + self.style.dim(
                "heal one: atoll heal ID\(self.choice); all: atoll heal --all\(self.choice)\n"
            )
    }

    /// Summarizes the first measurement, or explains why there is none.
    private static func effect(_ fault: FaultStatus) -> TableCell {
        if let problem = fault.problem { return .bad("not healed: " + problem) }
        if fault.measuring { return .warning("being measured") }
        if fault.everyMs != nil {
            let total = fault.count.map { " of \($0)" } ?? ""
            let state = fault.active == true ? "is active" : "has ended"
            return .plain(
                "every \(self.duration(fault.everyMs)): occurrence "
                    + "\(fault.occurrence ?? 1)\(total) \(state)"
            )
        }
        guard let first = fault.measurements.first else { return .plain("") }
        let (before, after) = (first.before, first.after)
        let change = before == after ? after : "\(before) → \(after)"
        return .plain("\(first.what): \(change)")
    }

    /// A table of what was measured before and after.
    func table(of measurements: [Measurement]) -> String {
        guard !measurements.isEmpty else { return "" }
        var table = ReportTable(indent: 2, headings: ["measured", "before", "after", ""])
        for measurement in measurements {
            table.row([
                .plain(measurement.what),
                .plain(measurement.before),
                .plain(measurement.after), Self.verdict(measurement),
            ])
        }
        return table.rendered(self.style)
    }

    private static func verdict(_ measurement: Measurement) -> TableCell {
        let expected = measurement.expected
        guard measurement.ok else { return .bad("✗ expected: \(expected)") }
        if let reason = measurement.unproved {
            return .warning("not verified: \(reason)")
        }
        // A measurement without an expectation is only information.
        return expected.isEmpty ? .plain("") : .good("✓")
    }

    private static func remaining(_ fault: FaultStatus) -> String {
        if fault.healing { return "now" }
        return fault.remainingMs == nil ? "–" : self.duration(fault.remainingMs)
    }

    private static func duration(_ milliseconds: UInt64?) -> String {
        Figures.duration((milliseconds ?? 0) * 1_000_000)
    }
}
