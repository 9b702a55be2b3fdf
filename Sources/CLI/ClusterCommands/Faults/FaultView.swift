public import CommandKit
public import ControlAPI
import UserText

/// Formats faults and their measurements as text.
public struct FaultView {
    let style: TextStyle
    /// The options that select the cluster in suggested commands.
    let clusterOption: String

    public init(_ style: TextStyle, clusterOption: String) {
        self.style = style
        self.clusterOption = clusterOption
    }

    public func renderInjectedFault(_ fault: FaultStatus) -> String {
        let id = fault.id
        var text = "\(self.style.bold(id)) \(fault.title)\n"
        text += self.renderMeasurements(fault.measurements)
        if let delay = fault.startDelayMs, delay >= Self.notableDelayMilliseconds {
            text += "  took full effect after \(Self.formatMilliseconds(fault.startDelayMs))\n"
        }
        if fault.everyMs != nil {
            let count = fault.count.map { ", " + DisplayFormat.pluralize($0, "time") + " in all" }
            text += "  repeats every \(Self.formatMilliseconds(fault.everyMs))\(count ?? "")\n"
        } else if fault.kind == FaultSpec.Kind.restart.rawValue {
            return text
        }
        if fault.ended == true {
            return text + "  ended; it was active for \(Self.formatMilliseconds(fault.activeMs))\n"
                + self.renderAffectedRequests(of: fault)
        }
        guard fault.remainingMs != nil else {
            return text + self.style.dim("  heal it: atoll heal \(id)\(self.clusterOption)\n")
        }
        return text + "  heals automatically in \(Self.formatMilliseconds(fault.remainingMs))\n"
    }

    /// A process that needs longer than this to confirm a fault is stalled, not just busy.
    private static let notableDelayMilliseconds: UInt64 = 1_000

    public func renderHealReport(_ report: HealFaultsResult, isAll: Bool) -> String {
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
                text += Self.formatEndReason(end) + "\(self.style.bold(id)) \(fault.title)\n"
            }
            text +=
                self.renderMeasurements(fault.measurements) + self.renderAffectedRequests(of: fault)
        }
        if isAll {
            if healed.isEmpty { text += "no faults to heal\n" }
            for node in report.started ?? [] {
                text += "restarted \(node)\n"
            }
            let left = report.left
            text +=
                left.isEmpty
                ? self.style.green("No active faults.")
                    + (self.style.width ?? 100 < 100 ? "\n" : " ")
                    + "Links, clocks, replication, processes and endpoints match the topology.\n"
                : left.map { self.style.red("not recovered: ") + $0 + "\n" }.joined()
        }
        return text
    }

    /// Describes how a fault ended; nil means that this command healed it.
    private static func formatEndReason(_ end: FaultStatus.EndReason?) -> String {
        switch end {
        case nil: "healed "
        case .byItself: "already expired: "
        case .healed: "already healed by another command: "
        case .restarted: "already ended when its nodes were restarted: "
        case .removed: "already ended when its target left the cluster: "
        case .withoutEffect: "did not take effect and was rolled back: "
        }
    }

    public func renderFaultList(_ faults: [FaultStatus]) -> String {
        guard !faults.isEmpty else { return "No active faults.\n" }
        var table = ReportTable(headings: ["id", "fault", "age", "heals in", "effect"])
        for fault in faults {
            table.addRow([
                .plain(fault.id), .plain(fault.title),
                .number(Self.formatMilliseconds(fault.ageMs)),
                .number(Self.formatTimeRemaining(fault)), Self.measuredImpactCell(for: fault),
            ])
        }
        return table.rendered(self.style) + faults.map(self.renderAffectedRequests).joined()
            + self.style.dim(
                "heal one: atoll heal ID\(self.clusterOption); "
                    + "all: atoll heal --all\(self.clusterOption)\n"
            )
    }

    /// The most hits of a fault that the text shows; JSON has the latest hundred.
    private static let hitsShown = 10

    /// Lists the latest requests that a fault has hit, and explains those that it skipped.
    private func renderAffectedRequests(of fault: FaultStatus) -> String {
        guard let requests = fault.requests else { return "" }
        let shown = requests.hits.suffix(Self.hitsShown)
        var text = "\(fault.id) \(Self.formatAffectedRequestCount(of: requests))"
        if requests.hitCount ?? 0 > shown.count { text += "; the latest \(shown.count)" }
        var table = ReportTable(
            indent: 2,
            headings: shown.isEmpty
                ? [] : ["match", "region", "operation", "table", "key", "outcome"]
        )
        for hit in shown {
            let cells = [hit.region, hit.operation, hit.table ?? "", hit.key ?? "", hit.outcome]
            table.addRow(
                [.number("\(hit.number)")] + cells.map { .plain(TextEscaper.escapeForTerminal($0)) }
            )
        }
        text += shown.isEmpty ? "\n" : ":\n" + table.rendered(self.style)
        guard let reason = requests.skipReason else { return text }
        let count = requests.skipped.map { DisplayFormat.pluralize(Int(clamping: $0), "request") }
        return text
            + "  skipped \(count ?? "requests"): "
            + "\(TextEscaper.escapeForTerminal(reason, max: 200))\n"
    }

    private static func formatAffectedRequestCount(of requests: FaultedRequestCounts) -> String {
        guard let hits = requests.hitCount, let matched = requests.matched else {
            return "hit an unknown number of requests (\(requests.unknown ?? "no counters"))"
        }
        let total = DisplayFormat.pluralize(Int(clamping: matched), "matching request")
        return "hit \(DisplayFormat.groupThousands(hits)) of \(total)"
    }

    /// Summarizes the first measurement, or explains why there is none.
    private static func measuredImpactCell(for fault: FaultStatus) -> TableCell {
        if let problem = fault.problem { return .bad("not healed: " + problem) }
        if fault.measuring { return .warning("being measured") }
        if fault.everyMs != nil {
            let total = fault.count.map { " of \($0)" } ?? ""
            let state = fault.active == true ? "is active" : "has ended"
            return .plain(
                "every \(self.formatMilliseconds(fault.everyMs)): occurrence "
                    + "\(fault.occurrence ?? 1)\(total) \(state)"
            )
        }
        guard let first = fault.measurements.first else { return .plain("") }
        let (before, after) = (first.before, first.after)
        let change = before == after ? after : "\(before) → \(after)"
        return .plain("\(first.what): \(change)")
    }

    /// A table of what was measured before and after.
    func renderMeasurements(_ measurements: [FaultEffectMeasurement]) -> String {
        guard !measurements.isEmpty else { return "" }
        var table = ReportTable(indent: 2, headings: ["measured", "before", "after", ""])
        for measurement in measurements {
            table.addRow([
                .plain(measurement.what),
                .plain(measurement.before),
                .plain(measurement.after), Self.verdictCell(for: measurement),
            ])
        }
        return table.rendered(self.style)
    }

    private static func verdictCell(for measurement: FaultEffectMeasurement) -> TableCell {
        let expected = measurement.expected
        guard measurement.ok else { return .bad("✗ expected: \(expected)") }
        if let reason = measurement.unproved {
            return .warning("not verified: \(reason)")
        }
        // A measurement without an expectation is only information.
        return expected.isEmpty ? .plain("") : .good("✓")
    }

    private static func formatTimeRemaining(_ fault: FaultStatus) -> String {
        if fault.healing { return "now" }
        return fault.remainingMs == nil ? "–" : self.formatMilliseconds(fault.remainingMs)
    }

    private static func formatMilliseconds(_ milliseconds: UInt64?) -> String {
        DisplayFormat.duration((milliseconds ?? 0) * 1_000_000)
    }
}
