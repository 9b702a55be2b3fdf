public import CommandKit
public import JSON

/// `atoll diff` for people.
public struct ComparisonView {
    private let json: JSONValue
    private let style: TextStyle
    /// What was asked about, as words of the command line: ` notes`.
    private let asked: String
    /// ``ParsedCommand/choice``.
    private let choice: String

    public init(json: JSONValue, style: TextStyle, asked: String = "", choice: String = "") {
        self.json = json
        self.style = style
        self.asked = asked
        self.choice = choice
    }

    private var tables: [JSONValue] { self.json.list("tables") }

    public var text: String {
        guard !self.tables.isEmpty else { return "there are no tables\n" }
        var grid = ReportTable(
            headings: ["table", "regions", "items", "partitions", "result"],
            conceding: [.drop("partitions")]
        )
        for table in self.tables { grid.row(Self.row(table)) }
        return grid.rendered(self.style) + self.tables.map(self.differences).joined()
            + self.notCompared + self.summary + StrandedView.text(self.json, self.style)
    }

    /// By region; a dash where a partition did not answer.
    private static func counts(_ table: JSONValue) -> [String] {
        table.list("regions").map { $0["items"]?.numberText ?? "–" }
    }

    private static func row(_ table: JSONValue) -> [TableCell] {
        let regions = table.list("regions")
        let counts = self.counts(table)
        let isSame = Set(counts).count <= 1
        return [
            .plain(table["table"]?.string ?? ""),
            .plain(regions.compactMap { $0["region"]?.string }.joined(separator: " ")),
            .number(isSame ? counts.first ?? "–" : counts.joined(separator: " ")),
            .number(
                table["partitions"]?.numberText
                    ?? regions.compactMap { $0["partitions"]?.numberText }.joined(separator: " ")
            ), self.result(table),
        ]
    }

    private static func result(_ table: JSONValue) -> TableCell {
        let regions = table.list("regions")
        switch table["result"]?.string {
        case "different":
            let count = table["differencesFound"]?.int ?? 0
            return .bad(count == 1 ? "different: 1 key" : "different: \(count) keys")
        case "equal" where regions.count > 1: return .good("equal")
        case "equal" where table["lostReplica"] == true:
            return .warning("permanently lost MRSC replica")
        case "equal":
            let others = table.texts("separateFrom")
            guard !others.isEmpty else { return .good("one region only") }
            return .good("a table of its own, not linked with \(others.joined(separator: ", "))")
        default: return .warning(regions.count > 1 ? "equal where compared" : "not compared")
        }
    }

    // MARK: What could not be compared

    /// One line a reason, with the tables that it concerns.
    private var notCompared: String {
        var lines: [(text: String, tables: [String])] = []
        for table in self.tables {
            for left in table.list("notCompared") {
                let text = Self.reason(left)
                let name = table["table"]?.string ?? ""
                if let index = lines.firstIndex(where: { $0.text == text }) {
                    lines[index].tables.append(name)
                } else {
                    lines.append((text, [name]))
                }
            }
        }
        return lines.map { line in
            let tables = line.tables.count > 3 ? ["\(line.tables.count) tables"] : line.tables
            return self.style.yellow("not compared") + " (\(tables.joined(separator: ", "))): "
                + line.text + "\n"
        }.joined()
    }

    private static func reason(_ left: JSONValue) -> String {
        let region = left["region"]?.string ?? "?"
        switch left["reason"]?.string {
        case "alone": return "among the selected regions, only \(region) has a replica"
        case "joining": return "\(region), which is still backfilling"
        case "lost":
            return "\(region), which lost its tables permanently; to recover, see atoll status"
        case "leaderless":
            let partitions = left.list("partitions").compactMap(\.numberText)
            return "partitions \(partitions.joined(separator: ", ")) of \(region), which have no "
                + "leader"
        default: return "\(region), which does not respond"
        }
    }

    private var summary: String {
        let waited = Figures.duration((self.json["waitedMs"]?.uint64 ?? 0) * 1_000_000)
        let moment = self.json["asOfNs"]?.uint64.map { TimeText.moment($0) } ?? "?"
        let missing = self.json["backlogChanges"]?.uint64 ?? 0
        guard missing == 0 else {
            let changes = Figures.count(Int(missing), "change")
            let left = "\(changes) from before \(moment) \(missing == 1 ? "is" : "are")"
            return self.style.yellow("\(left) not yet replicated") + " (after \(waited)); "
                + self.arrival + "\n" + self.underWay
        }
        guard self.json["result"]?.string != "different" else {
            return self.style.red("no pending change will resolve the differences")
                + " (after \(waited))" + self.absent + "\n"
        }
        guard self.tables.contains(where: { $0.list("regions").count > 1 }) else {
            return "nothing was compared: no table was found in two regions\n"
        }
        return "all writes before \(moment) reached every region compared (after \(waited))"
            + self.timing + "\n"
    }

    /// How what is missing arrives: waiting does not help where it has no leader at an end.
    private var arrival: String {
        let ways = self.json.list("missing")
        let ends = ways.flatMap { [$0["source"]?.string, $0["destination"]?.string] }
        let silent = self.silentRegions.filter { ends.contains($0) }
        guard silent.isEmpty else {
            return "replication needs leaders in \(silent.joined(separator: ", ")): "
                + "atoll heal --all\(self.choice)"
        }
        return "wait for them: atoll diff\(self.asked) --wait 30s\(self.choice)"
    }

    /// Those in which some partition has no leader who answers.
    private var silentRegions: [String] {
        let left = self.tables.flatMap { $0.list("notCompared") }.filter {
            ["silent", "leaderless"].contains($0["reason"]?.string)
        }
        return Set(left.compactMap { $0["region"]?.string }).sorted()
    }

    /// Who may have what the others lack.
    private var absent: String {
        let regions = self.silentRegions
        guard !regions.isEmpty else { return "" }
        return "; \(regions.joined(separator: ", ")) may have the missing writes and will send "
            + "them after recovery: atoll heal --all\(self.choice)"
    }

    /// Equal tables may show different counts.
    private var timing: String {
        let isMoving = self.tables.contains { table in
            table["result"]?.string == "equal" && Set(Self.counts(table)).count > 1
        }
        return isMoving ? "; item counts differ because of later writes" : ""
    }

    private static let waysMax = 10

    /// Where the changes are that have not arrived, a line for each partition and destination.
    private var underWay: String {
        let ways = self.json.list("missing")
        var grid = ReportTable(
            indent: 2,
            headings: ["table", "partition", "from", "to", "changes"]
        )
        for way in ways.prefix(Self.waysMax) {
            grid.row([
                .plain(way["table"]?.string ?? ""),
                .number(way["partition"]?.numberText ?? "retired"),
                .plain(way["source"]?.string ?? ""), .plain(way["destination"]?.string ?? ""),
                .number(way["changes"]?.numberText ?? "–"),
            ])
        }
        let more = ways.count - Self.waysMax
        return grid.rendered(self.style) + (more > 0 ? "  and \(more) more\n" : "")
    }

    // MARK: What differs

    private static let differencesMax = 10

    private func differences(of table: JSONValue) -> String {
        let differences = table.list("differences")
        guard !differences.isEmpty else { return "" }
        let regions = differences[0]["regions"]?.array ?? []
        let isAlone = self.tables.count { !$0.list("differences").isEmpty } == 1
        let name = isAlone ? "" : " of \(table["table"]?.string ?? "?")"
        var grid = ReportTable(
            indent: 2,
            headings: ["key\(name) that differs"] + regions.map { $0["region"]?.string ?? "" }
        )
        let shown = differences.prefix(Self.differencesMax)
        for difference in shown {
            let states = difference.list("regions").map(Self.state)
            grid.row([.plain(KeyText.key(difference["key"]))] + states)
        }
        let found = table["differencesFound"]?.int ?? 0
        let more = found > shown.count ? "  and \(found - shown.count) more\n" : ""
        return grid.rendered(self.style) + more
    }

    private static func state(_ state: JSONValue) -> TableCell {
        guard let stamp = state["stamp"]?.string else { return .warning("absent") }
        let parts = stamp.split(separator: ".", maxSplits: 1)
        let moment = UInt64(parts[0]).map { TimeText.moment($0) } ?? "?"
        let origin = parts.count > 1 ? " \(parts[1])" : ""
        return state["deleted"]?.bool == true
            ? .warning("deleted \(moment)\(origin)") : .plain(moment + origin)
    }
}
