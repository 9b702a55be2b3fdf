public import CommandKit
public import ControlAPI

/// Renders the output of `atoll diff`.
public struct ReplicaDiffView {
    public typealias Diff = SupervisorAPI.RegionDiffReport

    private let report: Diff
    private let style: TextStyle
    /// The command's table and region arguments, for suggested commands: ` notes`.
    private let arguments: String
    /// The options that select the cluster in suggested commands.
    private let clusterOption: String

    public init(
        _ report: Diff,
        style: TextStyle,
        arguments: String = "",
        clusterOption: String = ""
    ) {
        self.report = report
        self.style = style
        self.arguments = arguments
        self.clusterOption = clusterOption
    }

    private var tables: [Diff.Table] { self.report.tables }

    public var text: String {
        guard !self.tables.isEmpty else { return "there are no tables\n" }
        var grid = ReportTable(
            headings: ["table", "regions", "items", "partitions", "result"],
            shrinking: [.drop("partitions")]
        )
        for table in self.tables { grid.addRow(Self.makeTableRow(table)) }
        return grid.rendered(self.style) + self.tables.map(self.renderDifferences).joined()
            + self.notCompared + self.summary
            + UnreplicatedDataView.render(self.report.stranded, style: self.style)
    }

    /// Returns the item count of each region; a dash if a partition did not respond.
    private static func formatItemCounts(_ table: Diff.Table) -> [String] {
        table.regions.map { $0.items?.description ?? "–" }
    }

    private static func makeTableRow(_ table: Diff.Table) -> [TableCell] {
        let regions = table.regions
        let counts = self.formatItemCounts(table)
        let isSame = Set(counts).count <= 1
        return [
            .plain(table.table),
            .plain(regions.map(\.region).joined(separator: " ")),
            .number(isSame ? counts.first ?? "–" : counts.joined(separator: " ")),
            .number(
                table.partitions?.description
                    ?? regions.map(\.partitions.description).joined(separator: " ")
            ), self.resultCell(for: table),
        ]
    }

    private static func resultCell(for table: Diff.Table) -> TableCell {
        let regions = table.regions
        switch table.result {
        case .different:
            let count = table.differencesFound
            return .bad(count == 1 ? "different: 1 key" : "different: \(count) keys")
        case .equal where regions.count > 1: return .good("equal")
        case .equal where table.lostReplica == true:
            return .warning("permanently lost MRSC replica")
        case .equal:
            let others = table.separateFrom
            guard !others.isEmpty else { return .good("one region only") }
            return .good("a separate table, not linked with \(others.joined(separator: ", "))")
        default: return .warning(regions.count > 1 ? "equal where compared" : "not compared")
        }
    }

    // MARK: Skipped regions

    /// One line per reason, with the affected tables.
    private var notCompared: String {
        var lines: [(text: String, tables: [String])] = []
        for table in self.tables {
            for left in table.notCompared {
                let text = Self.formatSkipReason(left)
                let name = table.table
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

    private static func formatSkipReason(_ left: Diff.SkippedRegion) -> String {
        let region = left.region
        switch left.reason {
        case "alone": return "among the selected regions, only \(region) has a replica"
        case "joining": return "\(region), which is still backfilling"
        case "lost":
            return "\(region), which lost its tables permanently; to recover, see atoll status"
        case "leaderless":
            let partitions = (left.partitions ?? []).map(\.description)
            return "partitions \(partitions.joined(separator: ", ")) of \(region), which have no "
                + "leader"
        default: return "\(region), which does not respond"
        }
    }

    private var summary: String {
        let waited = DisplayFormat.duration(self.report.waitedMs * 1_000_000)
        let time = LocalTimeFormat.localTime(self.report.asOfNs)
        let missing = self.report.backlogChanges
        guard missing == 0 else {
            let changes = DisplayFormat.pluralize(Int(missing), "change")
            let left = "\(changes) from before \(time) \(missing == 1 ? "is" : "are")"
            return self.style.yellow("\(left) not yet replicated") + " (after \(waited)); "
                + self.waitAdvice + "\n" + self.inFlightTable
        }
        guard self.report.result != .different else {
            return self.style.red("no pending change will resolve the differences")
                + " (after \(waited))" + self.absent + "\n"
        }
        guard self.tables.contains(where: { $0.regions.count > 1 }) else {
            return "nothing was compared: no table was found in two regions\n"
        }
        return "all writes before \(time) reached every region compared (after \(waited))"
            + self.timing + "\n"
    }

    /// Advice for missing changes; waiting does not help if either end lacks a leader.
    private var waitAdvice: String {
        let links = self.report.missing
        let ends = links.flatMap { [$0.source, $0.destination] }
        let silent = self.silentRegions.filter { ends.contains($0) }
        guard silent.isEmpty else {
            return "replication needs leaders in \(silent.joined(separator: ", ")): "
                + "atoll heal --all\(self.clusterOption)"
        }
        return "wait for them: atoll diff\(self.arguments) --wait 30s\(self.clusterOption)"
    }

    /// The regions in which some partition has no responding leader.
    private var silentRegions: [String] {
        let left = self.tables.flatMap { $0.notCompared }.filter {
            ["silent", "leaderless"].contains($0.reason)
        }
        return Set(left.map(\.region)).sorted()
    }

    /// Names the unavailable regions that may have the missing writes.
    private var absent: String {
        let regions = self.silentRegions
        guard !regions.isEmpty else { return "" }
        return "; \(regions.joined(separator: ", ")) may have the missing writes and will send "
            + "them after recovery: atoll heal --all\(self.clusterOption)"
    }

    /// Explains why equal tables show different item counts.
    private var timing: String {
        let isMoving = self.tables.contains { table in
            table.result == .equal && Set(Self.formatItemCounts(table)).count > 1
        }
        return isMoving ? "; item counts differ because of later writes" : ""
    }

    private static let linksMax = 10

    /// The unreplicated changes, one row per partition and destination.
    private var inFlightTable: String {
        let links = self.report.missing
        var grid = ReportTable(
            indent: 2,
            headings: ["table", "partition", "from", "to", "changes"]
        )
        for link in links.prefix(Self.linksMax) {
            grid.addRow([
                .plain(link.table),
                .number(link.partition?.description ?? "retired"),
                .plain(link.source), .plain(link.destination),
                .number(link.changes.description),
            ])
        }
        let more = links.count - Self.linksMax
        return grid.rendered(self.style) + (more > 0 ? "  and \(more) more\n" : "")
    }

    // MARK: Differences

    private static let differencesMax = 10

    private func renderDifferences(of table: Diff.Table) -> String {
        let differences = table.differences
        guard !differences.isEmpty else { return "" }
        let regions = differences[0].regions
        let isAlone = self.tables.count { !$0.differences.isEmpty } == 1
        let name = isAlone ? "" : " of \(table.table)"
        var grid = ReportTable(
            indent: 2,
            headings: ["key\(name) that differs"] + regions.map { $0.region }
        )
        let shown = differences.prefix(Self.differencesMax)
        for difference in shown {
            let states = difference.regions.map(Self.versionCell)
            grid.addRow([.plain(AttributeFormatter.formatKey(difference.key))] + states)
        }
        let found = table.differencesFound
        let more = found > shown.count ? "  and \(found - shown.count) more\n" : ""
        return grid.rendered(self.style) + more
    }

    private static func versionCell(_ state: Diff.RegionItemVersion) -> TableCell {
        guard let timestamp = state.stamp else { return .warning("absent") }
        let parts = timestamp.split(separator: ".", maxSplits: 1)
        let time = UInt64(parts[0]).map { LocalTimeFormat.localTime($0) } ?? "?"
        let origin = parts.count > 1 ? " \(parts[1])" : ""
        return state.deleted
            ? .warning("deleted \(time)\(origin)") : .plain(time + origin)
    }
}
