public import CommandKit
public import ControlAPI
import UserText

/// Renders the output of `atoll partitions`.
public struct PartitionView {
    public typealias Listing = SupervisorAPI.PartitionsResponse

    private let report: Listing
    private let style: TextStyle

    private static let keysMax = 5
    private static let historyMax = 5

    public init(_ report: Listing, _ style: TextStyle) {
        self.report = report
        self.style = style
    }

    public var text: String {
        let tables = self.report.tables
        let silent = self.report.silent.map {
            self.style.yellow("no node in \($0) responds") + ": its partitions are not shown\n"
        }.joined()
        guard !tables.isEmpty else { return "no tables found\n" + silent }
        return tables.map(self.renderTable).joined(separator: "\n") + "\n" + self.limits + silent
    }

    private func renderTable(_ table: Listing.Table) -> String {
        let partitions = table.partitions
        var grid = ReportTable(
            indent: 2,
            headings: [
                "partition", "from", "to", "items", "bytes", "reads/s", "writes/s", "leader", "",
            ],
            shrinking: [.drop("to"), .drop("items"), .shorten("from", to: 12)]
        )
        for partition in partitions { grid.addRow(Self.makePartitionRow(partition)) }
        let initialCount = table.bornWith
        let head =
            self.style.bold(Self.qualifiedName(table.table, index: table.index))
            + " in \(table.region): "
            + DisplayFormat.pluralize(partitions.count, "partition")
            + (initialCount == partitions.count ? "" : ", initially \(initialCount)")
        let lines =
            Self.splitBlockerLines(partitions).map(self.style.yellow) + Self.hotKeyLines(partitions)
            + table.underWay.map {
                self.style.yellow("in progress") + ": " + Self.formatProgress($0)
            }
            + Self.retiredPartitionLines(table.retired) + Self.historyLines(table.history)
        return head + "\n" + grid.rendered(self.style) + lines.map { "  \($0)\n" }.joined()
    }

    /// `music`, or `music/by-year` for a global index.
    public static func qualifiedName(_ table: String, index: String?) -> String {
        table + (index.map { "/" + $0 } ?? "")
    }

    private static func makePartitionRow(_ row: Listing.Partition) -> [TableCell] {
        let reads = ExactOrBoundedValue(
            exact: row.readUnits,
            lowerBound: row.readUnitsMin,
            upperBound: row.readUnitsMax
        )
        let writes = ExactOrBoundedValue(
            exact: row.writeUnits,
            lowerBound: row.writeUnitsMin,
            upperBound: row.writeUnitsMax
        )
        return [
            .number("\(row.place)"),
            .plain(Self.boundaryText(row.from, key: row.fromKey)),
            .plain(Self.boundaryText(row.to, key: row.toKey)),
            .number(row.items?.description ?? "–"),
            .number(row.bytes.map(DisplayFormat.bytes) ?? "–"),
            .number(reads.formatted()), .number(writes.formatted()),
            row.leader.map(TableCell.plain) ?? .bad("none"),
            .warning(row.hotForNs.map { "hot for " + DisplayFormat.duration($0) } ?? ""),
        ]
    }

    /// A boundary's position on the token ring, and its key if it is inside an item collection.
    private static func boundaryText(_ boundary: String?, key: String?) -> String {
        let token = HexKeyRange.ringToken(atBoundary: boundary ?? HexKeyRange.all.to)
        let hundredths = (token.multipliedFullWidth(by: 20_000).high + 1) / 2
        let share = "\(hundredths / 100).\(String(100 + hundredths % 100).dropFirst())%"
        return share + (key.map { " " + TextEscaper.escapeForTerminal($0, max: 40) } ?? "")
    }

    private static func splitBlockerLines(_ partitions: [Listing.Partition]) -> [String] {
        partitions.compactMap { partition in
            partition.obstacle.map { "partition \(partition.place) cannot be split: \($0)" }
        }
    }

    /// Lists keys whose lower bound is half their upper bound or more; the rest is sketch noise.
    private static func hotKeyLines(_ partitions: [Listing.Partition]) -> [String] {
        var lines: [(least: UInt64, text: String)] = []
        for partition in partitions {
            let index = partition.place
            for key in partition.hottestKeys {
                let least = key.unitsMin
                var rate = "≥ \(least)"
                if let most = key.unitsMax {
                    guard 2 * least >= most else { continue }
                    rate = most == least ? "\(most)" : "\(least) to \(most)"
                }
                guard least > 0 else { continue }
                let name = TextEscaper.escapeForTerminal(key.key, max: 60)
                lines.append(
                    (least, "hot key: \(name) consumes \(rate) units/s, in partition \(index)")
                )
            }
        }
        return lines.sorted { $0.least > $1.least }.prefix(Self.keysMax).map(\.text)
    }

    /// Describes a split or merge: `split of 0.00% to 25.00% at 12.50%, due to size`.
    public static func describeRepartition(_ repartition: NodeAPI.RepartitionStatus) -> String {
        let cause =
            switch repartition.cause {
            case "size": "due to size"
            case "heat": "due to load"
            case "cold": "due to low load"
            default: "requested manually"
            }
        return
            "\(repartition.kind) of "
            + "\(Self.boundaryText(repartition.from, key: repartition.fromKey)) to "
            + "\(Self.boundaryText(repartition.to, key: repartition.toKey)) at "
            + "\(Self.boundaryText(repartition.at, key: repartition.atKey)), \(cause)"
            + (repartition.phase == "abandoned" ? ": aborted" : "")
    }

    public static func formatProgress(_ repartition: Listing.InFlightRepartition) -> String {
        let (copied, all) = (repartition.bytesCopied, repartition.bytes)
        let sizes = [copied, all].map { $0.map(DisplayFormat.bytes) ?? "?" }
        let isFilling = repartition.phase != "closing"
        return Self.describeRepartition(repartition.base) + ": "
            + (isFilling ? "\(sizes[0]) of \(sizes[1]) copied" : "switching over")
    }

    /// Lists the retired partitions that are waiting, and counts the rest, which may be hundreds.
    private static func retiredPartitionLines(_ partitions: [Listing.Retired]) -> [String] {
        let waiting = partitions.filter { !$0.waitsFor.isEmpty }
        let kept = DisplayFormat.pluralize(partitions.count - waiting.count, "partition")
        return waiting.map {
            "retired: \(Self.boundaryText($0.from, key: $0.fromKey)) "
                + "to \(Self.boundaryText($0.to, key: $0.toKey)), "
                + "waiting for " + $0.waitsFor.map(Self.waitReasonText).joined(separator: ", ")
        }
            + (waiting.count == partitions.count
                ? [] : ["retired: \(kept), kept temporarily for delayed requests and transactions"])
    }

    /// Translates a value of `waitsFor`, which must stay stable in JSON, for display.
    private static func waitReasonText(_ value: String) -> String {
        switch value {
        case "the end of its shards": "its stream shards to expire"
        case "the end of its conflicts": "its conflict records to expire"
        default: value
        }
    }

    private static func historyLines(_ repartitions: [NodeAPI.RepartitionStatus]) -> [String] {
        let earlier = repartitions.count - Self.historyMax
        return (earlier > 0 ? ["\(earlier) earlier splits and merges: --json"] : [])
            + repartitions.suffix(Self.historyMax).map { repartition in
                let time = repartition.endedAtNs.map { LocalTimeFormat.localTime($0) } ?? "?"
                return "\(time) \(Self.describeRepartition(repartition))"
            }
    }

    private var limits: String {
        let limits = self.report.limits ?? .init()
        let period = self.report.periodNs.map { " in the last " + DisplayFormat.duration($0) }
        return self.style.dim(
            "capacity units per second\(period ?? ""); a partition splits above "
                + "\(DisplayFormat.bytes(limits.bytes)), or after "
                + "\(DisplayFormat.duration(limits.splitAfterNs)) of \(limits.readUnits) reads/s "
                + "or \(limits.writeUnits) writes/s"
        ) + "\n"
    }
}
