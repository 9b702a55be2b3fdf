import ClusterReports
import CommandKit
import JSON

/// `atoll capacity` for people.
struct CapacityView {
    let json: JSONValue
    let style: TextStyle
    /// One table was asked for: it is shown in full even if nothing was refused.
    let isOfOneTable: Bool

    private static let keysMax = 5
    private static let partitionsMax = 10

    var text: String {
        let all = self.json.list("tables")
        let shown = all.count <= 10 || self.isOfOneTable ? all : all.filter(Self.isUsed)
        let details = shown.filter { self.isOfOneTable ? Self.isUsed($0) : Self.refused($0) > 0 }
        var notes = self.doubts.map(self.style.yellow)
        if shown.count < all.count {
            notes.append("\(all.count - shown.count) tables and indexes consumed no capacity")
        }
        if !self.isOfOneTable, shown.count(where: Self.isUsed) > details.count {
            notes.append(self.style.dim("partitions and keys: atoll capacity TABLE"))
        }
        let parts =
            [self.head, all.isEmpty ? "no tables found\n" : self.overview(shown)]
            + details.map(self.details) + [notes.map { $0 + "\n" }.joined()]
        return parts.filter { !$0.isEmpty }.joined(separator: "\n")
    }

    private var head: String {
        let capacity = self.json["capacity"]?.string ?? "?"
        let meaning =
            switch capacity {
            case "off":
                "no throttling; to enforce limits, set \"capacity: real\" or \"capacity: x0.01\" "
                    + "in the topology"
            case "real": "DynamoDB's limits apply"
            default: "DynamoDB's limits are scaled by this factor; consumed units are not"
            }
        let (since, now) = (self.json.count("sinceNs"), self.json.count("nowNs"))
        return self.style.bold("capacity \(capacity)") + ": \(meaning)\n"
            + self.style.dim(
                "in the \(Figures.duration(now - min(now, since))) since "
                    + TimeText.moment(since).prefix { $0 != "." }
            ) + "\n"
    }

    private var doubts: [String] {
        let told = [
            ("silentRegions", "no node responds in %: usage there is unknown"),
            ("silentNodes", "not counted (unreachable, or running an older version): %"),
            ("endedNodes", "up to a second of usage may be missing from nodes that exited: %"),
        ]
        return told.filter { !self.json.texts($0.0).isEmpty }.map { name, text in
            text.split(separator: "%", omittingEmptySubsequences: false)
                .joined(separator: NameList.text(self.json.texts(name), max: 6))
        }
    }

    private func overview(_ tables: [JSONValue]) -> String {
        guard !tables.isEmpty else { return "" }
        var grid = ReportTable(
            headings: ["table", "region", "mode", "", "units", "peak/s", "limit/s", "throttled"],
            conceding: [.drop("mode"), .shorten("table", to: 16)]
        )
        for table in tables {
            let region = table["region"]?.string ?? "?"
            let mode = table["billingMode"]?.string.map {
                $0 == "PROVISIONED" ? "provisioned" : "on demand"
            }
            let names = [PartitionView.name(table), region, mode ?? "deleted"]
            let isKnown = !self.json.texts("silentRegions").contains(region)
            for use in ["reads", "writes"] {
                grid.row(
                    names.map { .plain(use == "reads" ? $0 : "") } + [.plain(use)]
                        + Self.figures(table[use] ?? .null, isKnown: isKnown)
                )
            }
        }
        return grid.rendered(self.style)
    }

    /// Of a region that is silent only what it had told is known.
    private static func figures(_ use: JSONValue, isKnown: Bool) -> [TableCell] {
        let text = { (name: String) in (isKnown ? "" : "≥ ") + (use[name]?.numberText ?? "?") }
        let limit = use["limitPerSecond"]?.numberText
        let isAbove = Self.number(use["peakPerSecond"]) > limit.flatMap { Double($0) } ?? .infinity
        return [
            .number(text("units")),
            isAbove ? .warningNumber(text("peakPerSecond")) : .number(text("peakPerSecond")),
            .number(limit.map { (use["limitMayHaveGrown"] == true ? "≥ " : "") + $0 } ?? "–"),
            use.count("refused") > 0 ? .warningNumber(text("refused")) : .number(text("refused")),
        ]
    }

    private func details(_ table: JSONValue) -> String {
        var lines = ["reads", "writes"].flatMap { use in
            (table[use]?["refusedFor"]?.members ?? []).map { cause in
                self.style.yellow("\(cause.value.numberText ?? "?") \(use) throttled")
                    + ": \(cause.name)"
            }
        }
        if let units = table["writes"]?["replicatedUnits"]?.numberText, units != "0" {
            lines.append("\(units) write units were consumed by replicated writes")
            if table["writes"]?["refusedFor"]?.members?.isEmpty == false {
                lines.append(
                    "replicated writes count as throttled on each retry; none is lost: atoll lag"
                )
            }
        }
        let grids = [
            self.partitions(table), self.keys("key", table, "hottestKeys", "refusedKeys"),
            self.keys("item", table, "hottestItems", "refusedItems"),
        ]
        return self.style.bold(PartitionView.name(table))
            + " in \(table["region"]?.string ?? "?")\n"
            + lines.map { "  \($0)\n" }.joined() + grids.joined()
            + table.texts("remedies").map { "  \(self.style.bold("fix")): \($0)\n" }.joined()
    }

    private func partitions(_ table: JSONValue) -> String {
        let refused = { (part: JSONValue) in
            part.count("readsRefused") + part.count("writesRefused")
        }
        let load = { (part: JSONValue) in
            (refused(part), Self.number(part["readUnits"]) + 3 * Self.number(part["writeUnits"]))
        }
        let all = table.list("partitions").sorted { load($0) > load($1) }
        guard !all.isEmpty else { return "" }
        var grid = ReportTable(
            indent: 2,
            headings: ["partition", "read units", "write units", "throttled"]
        )
        for part in all.prefix(Self.partitionsMax) {
            let figures = ["partition", "readUnits", "writeUnits"].map {
                part[$0]?.numberText ?? "?"
            }
            grid.row((figures + ["\(refused(part))"]).map(TableCell.number))
        }
        let limits = ["reads", "writes"].map {
            table[$0]?["partitionLimitPerSecond"]?.numberText ?? "?"
        }
        let more =
            all.count > Self.partitionsMax ? "\(all.count - Self.partitionsMax) more: --json; " : ""
        return grid.rendered(self.style)
            + self.style.dim(
                "  \(more)the limit per partition is \(limits[0]) read or \(limits[1]) write "
                    + "units per second"
            ) + "\n"
    }

    /// Only keys that have a hundredth of it all, and of which more is known than is not.
    private func keys(_ heading: String, _ table: JSONValue, _ used: String, _ refused: String)
        -> String
    {
        let (used, refused) = (table.list(used), table.list(refused))
        let units = ["reads", "writes"].map { Self.number(table[$0]?["units"]) }
        var names: [JSONValue?] = []
        for (keys, whole) in [
            (refused, Double(Self.refused(table))), (used, units[0] + 3 * units[1]),
        ] {
            let telling = keys.filter {
                Self.number($0["weight"]) >= max(Self.number($0["error"]), whole / 100)
            }
            for key in telling where !names.contains(key["key"]) { names.append(key["key"]) }
        }
        guard !names.isEmpty else { return "" }
        var grid = ReportTable(
            indent: 2,
            headings: [heading, "partition", "read units", "write units", "throttled"],
            conceding: [.shorten(heading, to: 16)]
        )
        let figure = { (key: JSONValue?, name: String) -> TableCell in
            guard let key, let text = key[name]?.numberText else { return .number("–") }
            return .number((key["error"] == 0 ? "" : "≥ ") + text)
        }
        for name in names.prefix(Self.keysMax) {
            let (use, refusals) = (
                used.first { $0["key"] == name }, refused.first { $0["key"] == name }
            )
            grid.row([
                .plain(KeyText.line(name?.string ?? "", max: 60)),
                .number((use ?? refusals)?["partition"]?.numberText ?? "–"),
                figure(use, "reads"), figure(use, "writes"),
                Self.refused(table) == 0 ? .number("0") : figure(refusals, "weight"),
            ])
        }
        return grid.rendered(self.style)
    }

    private static func number(_ json: JSONValue?) -> Double {
        json?.numberText.flatMap { Double($0) } ?? 0
    }

    private static func refused(_ table: JSONValue) -> UInt64 {
        ["reads", "writes"].reduce(0) { $0 + (table[$1]?.count("refused") ?? 0) }
    }

    private static func isUsed(_ table: JSONValue) -> Bool {
        Self.refused(table) > 0 || ["reads", "writes"].contains { table[$0]?["units"] != 0 }
    }
}
