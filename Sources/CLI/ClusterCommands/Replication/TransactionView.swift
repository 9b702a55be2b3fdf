public import CommandKit
public import JSON

/// `atoll transactions` for people.
public struct TransactionView {
    let json: JSONValue
    let style: TextStyle

    public init(_ json: JSONValue, _ style: TextStyle) {
        self.json = json
        self.style = style
    }

    public var text: String {
        let tables = self.json.list("tables")
        let ways = self.json.list("ways")
        var text =
            tables.isEmpty ? "no transactions recorded\n" : self.tables(tables) + self.explanation
        if let since = self.json["countedSinceNs"]?.uint64 {
            text += self.style.dim(
                "counts reset when a node starts; latest start: \(TimeText.moment(since))\n"
            )
        }
        for held in self.json.list("held") { text += self.line(held) }
        if !ways.isEmpty {
            text += "\n" + self.ways(ways)
            text += self.style.dim(
                """
                partial: how long a region had only some of a recent transaction's writes
                partial reads: single-item reads during that time

                """
            )
        }
        if self.json["forgotten"]?.bool == true {
            text += "each node tracks the latest 2,048 replicated transactions\n"
        }
        let silent = self.json.texts("silent")
        if !silent.isEmpty {
            text +=
                self.style.yellow("not every node of \(silent.joined(separator: ", ")) responds")
                + ": the counts are incomplete\n"
        }
        return text
    }

    /// Nobody else can write to these items, for as long as that partition does not answer.
    private func line(_ held: JSONValue) -> String {
        let items = held["items"]?.int ?? 0
        let age = held["ageNs"]?.uint64.map { ", for \(Figures.duration($0))" } ?? ""
        let what = "\(items) \(items == 1 ? "item" : "items")"
        let region = held["region"]?.string ?? ""
        let place = "partition \(held["partition"]?.string ?? "") of \(region)"
        let home = held["waitsFor"]?.string ?? ""
        return self.style.yellow("locked: \(what) in \(place)")
            + "\(age): partition \(home) has not reported the outcome of their transactions\n"
    }

    private var explanation: String {
        self.style.dim(
            """
            committed, cancelled: counted once per table; read transactions only if cancelled
            conflicts: actions and single writes that hit an item locked by a transaction
            recovered: transactions that their partitions resolved after a two-second timeout

            """
        )
    }

    private func tables(_ tables: [JSONValue]) -> String {
        var table = ReportTable(
            headings: ["table", "committed", "cancelled", "conflicts", "recovered"],
            conceding: [.drop("recovered"), .drop("cancelled"), .shorten("table", to: 12)]
        )
        for entry in tables {
            let recovered = entry["recovered"]?.int ?? 0
            table.row([
                .plain(entry["table"]?.string ?? ""),
                .number(entry["committed"]?.numberText ?? "–"),
                .number(entry["cancelled"]?.numberText ?? "–"),
                .number(entry["conflicts"]?.numberText ?? "–"),
                recovered > 0 ? .warningNumber("\(recovered)") : .number("0"),
            ])
        }
        return table.rendered(self.style)
    }

    private func ways(_ ways: [JSONValue]) -> String {
        var table = ReportTable(
            headings: [
                "from", "to", "measured", "partial p50", "p99", "max", "partial reads",
                "still partial",
            ],
            conceding: [.drop("p99"), .drop("measured"), .drop("still partial")]
        )
        for way in ways {
            let times = ["p50Us", "p99Us", "maxUs"].map { name -> TableCell in
                .number(way[name]?.uint64.map { Figures.duration($0 * 1_000) } ?? "–")
            }
            let reads = way["reads"]?.int ?? 0
            let hasMore = way["moreReads"]?.bool == true
            let apart = way["apart"]?.int ?? 0
            let untold = way["untold"]?.int ?? 0
            table.row(
                [
                    .plain(way["source"]?.string ?? ""), .plain(way["destination"]?.string ?? ""),
                    .number(way["count"]?.numberText ?? "–"),
                ] + times + [
                    reads > 0 || hasMore
                        ? .warningNumber((hasMore ? "≥ " : "") + "\(reads)") : .number("0"),
                    apart > 0
                        ? .warningNumber("\(apart)")
                        : .number(untold > 0 ? "\(untold) unknown" : "0"),
                ]
            )
        }
        return table.rendered(self.style)
    }
}
