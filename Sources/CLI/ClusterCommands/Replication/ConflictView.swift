import CommandKit
public import JSON

/// `atoll conflicts` for people: a story a line, or all of one.
public struct ConflictView {
    let json: JSONValue
    let style: TextStyle

    var list: String {
        let conflicts = self.json.list("conflicts")
        let total = self.json["total"]?.int ?? 0
        guard total > 0 else {
            let isSure = self.json["silent"]?.array?.isEmpty ?? true
            return (isSure ? "no write has" : "no write is known to have")
                + " lost to another region's write\n" + self.reservations
        }
        var table = ReportTable(
            headings: ["id", "when", "table", "key", "won", "lost", "margin", ""],
            conceding: [
                .shorten("won", to: 24), .shorten("lost", to: 24), .drop("margin"),
                .shorten("won", to: 16), .shorten("lost", to: 16), .shorten("key", to: 12),
                .drop("table"),
            ]
        )
        for conflict in conflicts {
            table.row([
                .plain(conflict["id"]?.string ?? ""),
                .plain(TimeText.moment(conflict["decidedAtNs"]?.uint64 ?? 0)),
                .plain(conflict["table"]?.string ?? ""), .plain(KeyText.key(conflict["key"])),
                .plain(Self.side("winner", "won", conflict)),
                .plain(Self.side("loser", "lost", conflict)), .number(Self.margin(conflict)),
                .warning(Self.wrongClock(conflict) ?? Self.tornTransaction(conflict) ?? ""),
            ])
        }
        var text = table.rendered(self.style)
        if total > conflicts.count {
            text += "\(conflicts.count) of \(total); more: atoll conflicts --limit \(total)\n"
        }
        if let id = conflicts.first?["id"]?.string {
            text += self.style.dim("details: atoll conflicts \(id)\n")
        }
        return text + self.reservations
    }

    /// What the list may lack.
    private var reservations: String {
        var text = ""
        if self.json["forgotten"]?.bool == true {
            text += "older conflicts were discarded: each partition keeps its latest 16,384\n"
        }
        let silent = self.json.texts("silent")
        if !silent.isEmpty {
            let regions = silent.joined(separator: ", ")
            text +=
                self.style.yellow("\(regions) does not respond or has partitions without a leader")
                + ": conflicts recorded only there are not listed\n"
        }
        return text
    }

    // MARK: One conflict

    var whole: String {
        let conflict = self.json
        let regions = conflict.texts("decidedIn")
        var text = self.style.bold(conflict["id"]?.string ?? "?")
        text += " \(conflict["table"]?.string ?? "") \(KeyText.key(conflict["key"]))\n"
        text +=
            conflict["relation"]?.string == "concurrent"
            ? "  the writes were concurrent; the later timestamp won\n"
            : "  the losing write came later, but clock skew gave it the earlier timestamp\n"
        text += "  resolved \(TimeText.moment(conflict["decidedAtNs"]?.uint64 ?? 0)) in "
        text += regions.joined(separator: ", ") + ", margin \(Self.margin(conflict))\n"
        for note in [Self.wrongClock(conflict), Self.tornTransaction(conflict)] {
            if let note { text += "  " + self.style.yellow(note) + "\n" }
        }
        return text + self.version("won", conflict["winner"])
            + self.version("lost", conflict["loser"])
    }

    private func version(_ title: String, _ side: JSONValue?) -> String {
        let time = side?["time"]?.string ?? "0"
        var text = "\n\(title): \(side?["region"]?.string ?? "?"), timestamp "
        text += TimeText.moment(UInt64(time) ?? 0) + self.style.dim(" (\(time))") + "\n"
        switch side?["kind"]?.string {
        case "delete": return text + "  a deletion\n"
        case "put":
            let lines = (side?["item"] ?? .null).pretty().split(separator: "\n")
            return text + lines.map { "  \($0)\n" }.joined()
        case "unknown": return text + "  not recorded by the release that stored this conflict\n"
        default: return text + "  an item too large for the conflict log\n"
        }
    }

    // MARK: Parts

    /// The region and what it wrote differently: `us-east-1 a=1 b=0`.
    private static func side(_ side: String, _ part: String, _ conflict: JSONValue) -> String {
        let region = conflict[side]?["region"]?.string ?? "?"
        switch conflict[side]?["kind"]?.string {
        case "delete": return "\(region) deleted it"
        case "unknown": return region
        case "put": break
        default: return "\(region) wrote a large item"
        }
        let shownMax = 3
        let differences = conflict.list("differences")
        let shown = differences.prefix(shownMax).map { difference in
            let name = difference["attribute"]?.string ?? "?"
            guard let value = difference[part], value != .null else { return "no \(name)" }
            return "\(name)=\(KeyText.value(value))"
        }
        let more = differences.count - shown.count
        return ([region] + shown + (more > 0 ? ["+\(more)"] : [])).joined(separator: " ")
    }

    private static func margin(_ conflict: JSONValue) -> String {
        let margin = conflict["marginNs"]?.uint64 ?? 0
        guard margin > 0 else { return "tie" }
        return margin < 1_000 ? "\(margin) ns" : Figures.duration(margin)
    }

    /// `1 of 2 writes of a transaction`: last-writer-wins kept the others.
    private static func tornTransaction(_ conflict: JSONValue) -> String? {
        let transaction = conflict["loser"]?["transaction"]
        guard let writes = transaction?["writes"]?.int, let lost = transaction?["lost"]?.int,
            lost < writes
        else { return nil }
        return "\(lost) of \(writes) writes of a transaction"
    }

    private static let nodesMax = 3

    private static func wrongClock(_ conflict: JSONValue) -> String? {
        guard let clock = conflict["wrongClock"] else { return nil }
        return self.text(wrongClock: clock)
    }

    /// `clock of eu-west-1 5.0 s ahead`, or only that there was one that was off.
    public static func text(wrongClock clock: JSONValue) -> String? {
        guard let lead = clock["leadNs"]?.int else { return nil }
        let least = clock["isLeast"]?.bool == true ? "≥ " : ""
        let span = least + Figures.duration(UInt64(lead.magnitude))
        guard let region = clock["region"]?.string else {
            return "timestamp \(span) ahead: clock skew on an unknown node"
        }
        let nodes = clock.texts("nodes")
        let owner = nodes.isEmpty ? region : NameList.text(nodes, max: self.nodesMax)
        return "clock of \(owner) \(span) " + (lead > 0 ? "ahead" : "behind")
    }
}
