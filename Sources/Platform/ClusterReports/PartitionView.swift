public import CommandKit
public import JSON

/// `atoll partitions` for people.
public struct PartitionView {
    private let json: JSONValue
    private let style: TextStyle

    private static let keysMax = 5
    private static let historyMax = 5

    public init(_ json: JSONValue, _ style: TextStyle) {
        self.json = json
        self.style = style
    }

    public var text: String {
        let tables = self.json.list("tables")
        let silent = self.json.texts("silent").map {
            self.style.yellow("no node in \($0) responds") + ": its partitions are not shown\n"
        }.joined()
        guard !tables.isEmpty else { return "no tables found\n" + silent }
        return tables.map(self.text).joined(separator: "\n") + "\n" + self.limits + silent
    }

    private func text(_ table: JSONValue) -> String {
        let partitions = table.list("partitions")
        var grid = ReportTable(
            indent: 2,
            headings: [
                "partition", "from", "to", "items", "bytes", "reads/s", "writes/s", "leader", "",
            ],
            conceding: [.drop("to"), .drop("items"), .shorten("from", to: 12)]
        )
        for partition in partitions { grid.row(Self.row(partition)) }
        let born = table["bornWith"]?.int ?? 0
        let head =
            self.style.bold(Self.name(table)) + " in \(table["region"]?.string ?? "?"): "
            + Figures.count(partitions.count, "partition")
            + (born == partitions.count ? "" : ", initially \(born)")
        let lines =
            Self.obstacles(partitions).map(self.style.yellow) + Self.hottest(partitions)
            + table.list("underWay").map {
                self.style.yellow("in progress") + ": " + Self.progress($0)
            }
            + Self.retired(table.list("retired")) + Self.history(table.list("history"))
        return head + "\n" + grid.rendered(self.style) + lines.map { "  \($0)\n" }.joined()
    }

    /// `music`, or `music/by-year` for a global index.
    public static func name(_ table: JSONValue) -> String {
        [table["table"]?.string, table["index"]?.string].compactMap { $0 }.joined(separator: "/")
    }

    private static func row(_ partition: JSONValue) -> [TableCell] {
        [
            .number(partition["place"]?.numberText ?? "?"),
            .plain(Self.place("from", of: partition)), .plain(Self.place("to", of: partition)),
            .number(partition["items"]?.numberText ?? "–"),
            .number(partition["bytes"]?.uint64.map(Figures.bytes) ?? "–"),
            .number(Measured("readUnits", of: partition).text()),
            .number(Measured("writeUnits", of: partition).text()),
            partition["leader"]?.string.map(TableCell.plain) ?? .bad("none"),
            .warning(partition["hotForNs"]?.uint64.map { "hot for " + Figures.duration($0) } ?? ""),
        ]
    }

    /// How far round the circle of tokens a boundary lies, and inside an item collection its key.
    private static func place(_ name: String, of json: JSONValue) -> String {
        let token = KeySpan.token(of: json[name]?.string ?? KeySpan.whole.to)
        let hundredths = (token.multipliedFullWidth(by: 20_000).high + 1) / 2
        let share = "\(hundredths / 100).\(String(100 + hundredths % 100).dropFirst())%"
        return share + (json[name + "Key"]?.string.map { " " + KeyText.line($0, max: 40) } ?? "")
    }

    private static func range(_ json: JSONValue) -> String {
        "\(Self.place("from", of: json)) to \(Self.place("to", of: json))"
    }

    private static func obstacles(_ partitions: [JSONValue]) -> [String] {
        partitions.compactMap { partition in
            partition["obstacle"]?.string.map {
                "partition \(partition["place"]?.numberText ?? "?") cannot be split: \($0)"
            }
        }
    }

    /// Only keys of which more is known than is not: of even traffic the sketch has only errors.
    private static func hottest(_ partitions: [JSONValue]) -> [String] {
        var lines: [(least: UInt64, text: String)] = []
        for partition in partitions {
            let place = partition["place"]?.numberText ?? "?"
            for key in partition.list("hottestKeys") {
                let least = key["unitsMin"]?.uint64 ?? 0
                var rate = "≥ \(least)"
                if let most = key["unitsMax"]?.uint64 {
                    guard 2 * least >= most else { continue }
                    rate = most == least ? "\(most)" : "\(least) to \(most)"
                }
                guard least > 0 else { continue }
                let name = KeyText.line(key["key"]?.string ?? "", max: 60)
                lines.append(
                    (least, "hot key: \(name) consumes \(rate) units/s, in partition \(place)")
                )
            }
        }
        return lines.sorted { $0.least > $1.least }.prefix(Self.keysMax).map(\.text)
    }

    /// `split of 0.00% to 25.00% at 12.50%, for its size`.
    public static func story(_ succession: JSONValue) -> String {
        let cause =
            switch succession["cause"]?.string {
            case "size": "due to size"
            case "heat": "due to load"
            case "cold": "due to low load"
            default: "requested manually"
            }
        return "\(succession["kind"]?.string ?? "?") of \(Self.range(succession)) at "
            + "\(Self.place("at", of: succession)), \(cause)"
            + (succession["phase"] == "abandoned" ? ": aborted" : "")
    }

    public static func progress(_ succession: JSONValue) -> String {
        let (copied, all) = (succession["bytesCopied"]?.uint64, succession["bytes"]?.uint64)
        let sizes = [copied, all].map { $0.map(Figures.bytes) ?? "?" }
        let isFilling = succession["phase"] != "closing"
        return Self.story(succession) + ": "
            + (isFilling ? "\(sizes[0]) of \(sizes[1]) copied" : "switching over")
    }

    /// Those that wait for nothing are only counted: there may be hundreds.
    private static func retired(_ partitions: [JSONValue]) -> [String] {
        let waiting = partitions.filter { !$0.texts("waitsFor").isEmpty }
        let kept = Figures.count(partitions.count - waiting.count, "partition")
        return waiting.map {
            "retired: \(Self.range($0)), waiting for "
                + $0.texts("waitsFor").map(Self.awaited).joined(separator: ", ")
        }
            + (waiting.count == partitions.count
                ? [] : ["retired: \(kept), kept temporarily for delayed requests and transactions"])
    }

    /// A value of `waitsFor`, which is stable JSON, in words for people.
    private static func awaited(_ value: String) -> String {
        switch value {
        case "the end of its shards": "its stream shards to expire"
        case "the end of its conflicts": "its conflict records to expire"
        default: value
        }
    }

    private static func history(_ successions: [JSONValue]) -> [String] {
        let earlier = successions.count - Self.historyMax
        return (earlier > 0 ? ["\(earlier) earlier splits and merges: --json"] : [])
            + successions.suffix(Self.historyMax).map { succession in
                let time = succession["endedAtNs"]?.uint64.map { TimeText.moment($0) } ?? "?"
                return "\(time) \(Self.story(succession))"
            }
    }

    private var limits: String {
        let limit = { (name: String) in self.json["limits"]?[name]?.uint64 ?? 0 }
        let period = self.json["periodNs"]?.uint64.map { " in the last " + Figures.duration($0) }
        return self.style.dim(
            "capacity units per second\(period ?? ""); a partition splits above "
                + "\(Figures.bytes(limit("bytes"))), or after "
                + "\(Figures.duration(limit("splitAfterNs"))) of \(limit("readUnits")) reads/s "
                + "or \(limit("writeUnits")) writes/s"
        ) + "\n"
    }
}
