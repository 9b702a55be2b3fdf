public import CommandKit
public import JSON
import Supervisor

/// Faults for people.
public struct FaultView {
    let style: TextStyle
    /// What the commands that are named need besides: ``ParsedCommand/choice``.
    let choice: String

    public init(_ style: TextStyle, choice: String) {
        self.style = style
        self.choice = choice
    }

    public func injected(_ json: JSONValue) -> String {
        let id = json["id"]?.string ?? "?"
        var text = "\(self.style.bold(id)) \(json["title"]?.string ?? "")\n"
        text += self.measurements(json)
        if let delay = json["startDelayMs"]?.uint64, delay >= Self.notableDelayMilliseconds {
            text += "  took full effect after \(Self.duration(json["startDelayMs"]))\n"
        }
        if json["everyMs"]?.uint64 != nil {
            let count = json["count"]?.int.map { ", " + Figures.count($0, "time") + " in all" }
            text += "  repeats every \(Self.duration(json["everyMs"]))\(count ?? "")\n"
        } else if json["kind"]?.string == RestartFault.kind {
            return text
        }
        if json["ended"]?.bool == true {
            return text + "  ended; it was active for \(Self.duration(json["activeMs"]))\n"
        }
        guard json["remainingMs"]?.uint64 != nil else {
            return text + self.style.dim("  heal it: atoll heal \(id)\(self.choice)\n")
        }
        return text + "  heals automatically in \(Self.duration(json["remainingMs"]))\n"
    }

    /// A process that needs longer than this to confirm a fault is stalled, not just busy.
    private static let notableDelayMilliseconds: UInt64 = 1_000

    public func healed(_ json: JSONValue, isAll: Bool) -> String {
        var text = ""
        let healed = json.list("healed")
        for fault in healed {
            let id = fault["id"]?.string ?? "?"
            if let problem = fault["problem"]?.string {
                let isRetried = fault["healing"]?.bool == true
                text += self.style.red(isRetried ? "not healed " : "not recovered after ")
                text += "\(id): \(problem)\(isRetried ? "; Atoll keeps trying" : "")\n"
            } else {
                let end = fault["endedBefore"]?.string.flatMap(FaultEnd.init(rawValue:))
                text += Self.text(end) + "\(self.style.bold(id)) \(fault["title"]?.string ?? "")\n"
            }
            text += self.measurements(fault)
        }
        if isAll {
            if healed.isEmpty { text += "no faults to heal\n" }
            for node in json.texts("started") {
                text += "restarted \(node)\n"
            }
            let left = json.texts("left")
            text +=
                left.isEmpty
                ? self.style.green("No active faults. ")
                    + "Links, clocks, replication, processes and endpoints match the topology.\n"
                : left.map { self.style.red("not recovered: ") + $0 + "\n" }.joined()
        }
        return text
    }

    /// What became of a fault; nil for what this command did.
    private static func text(_ end: FaultEnd?) -> String {
        switch end {
        case nil: "healed "
        case .byItself: "already expired: "
        case .healed: "already healed by another command: "
        case .restarted: "already ended when its nodes were restarted: "
        case .removed: "already ended when its target left the cluster: "
        case .withoutEffect: "did not take effect and was rolled back: "
        }
    }

    public func list(_ json: JSONValue) -> String {
        let faults = json.list("faults")
        guard !faults.isEmpty else { return "No active faults.\n" }
        var table = ReportTable(headings: ["id", "fault", "age", "heals in", "effect"])
        for fault in faults {
            table.row([
                .plain(fault["id"]?.string ?? "?"), .plain(fault["title"]?.string ?? ""),
                .number(Self.duration(fault["ageMs"])),
                .number(Self.remaining(fault)), Self.effect(fault),
            ])
        }
        return table.rendered(self.style)
            + self.style.dim(
                "heal one: atoll heal ID\(self.choice); all: atoll heal --all\(self.choice)\n"
            )
    }

    /// The first thing that was measured, or why there is nothing.
    private static func effect(_ fault: JSONValue) -> TableCell {
        if let problem = fault["problem"]?.string { return .bad("not healed: " + problem) }
        if fault["measuring"]?.bool == true { return .warning("being measured") }
        if fault["everyMs"]?.uint64 != nil {
            let total = fault["count"]?.int.map { " of \($0)" } ?? ""
            let state = fault["active"]?.bool == true ? "is active" : "has ended"
            return .plain(
                "every \(self.duration(fault["everyMs"])): occurrence "
                    + "\(fault["occurrence"]?.int ?? 1)\(total) \(state)"
            )
        }
        guard let first = fault["measurements"]?.array?.first else { return .plain("") }
        let (before, after) = (first["before"]?.string ?? "", first["after"]?.string ?? "")
        let change = before == after ? after : "\(before) → \(after)"
        return .plain("\(first["what"]?.string ?? ""): \(change)")
    }

    /// A table of what was measured before and after.
    func measurements(_ json: JSONValue) -> String {
        let measurements = json.list("measurements")
        guard !measurements.isEmpty else { return "" }
        var table = ReportTable(indent: 2, headings: ["measured", "before", "after", ""])
        for measurement in measurements {
            table.row([
                .plain(measurement["what"]?.string ?? ""),
                .plain(measurement["before"]?.string ?? ""),
                .plain(measurement["after"]?.string ?? ""), Self.verdict(measurement),
            ])
        }
        return table.rendered(self.style)
    }

    private static func verdict(_ measurement: JSONValue) -> TableCell {
        let expected = measurement["expected"]?.string ?? ""
        guard measurement["ok"]?.bool == true else { return .bad("✗ expected: \(expected)") }
        if let reason = measurement["unproved"]?.string {
            return .warning("not verified: \(reason)")
        }
        // What is told besides proves nothing.
        return expected.isEmpty ? .plain("") : .good("✓")
    }

    private static func remaining(_ fault: JSONValue) -> String {
        if fault["healing"]?.bool == true { return "now" }
        return fault["remainingMs"]?.uint64 == nil ? "–" : self.duration(fault["remainingMs"])
    }

    private static func duration(_ milliseconds: JSONValue?) -> String {
        Figures.duration((milliseconds?.uint64 ?? 0) * 1_000_000)
    }
}
