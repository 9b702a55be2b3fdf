import ClusterReports
public import CommandKit
import ControlAPI
public import JSON

/// `atoll lag` for people.
public struct LagView {
    let json: JSONValue
    let style: TextStyle
    /// Which of the windows; nil for the longest, which says most.
    var seconds: Int?
    var isOfIndexes = false

    var text: String {
        let entries = self.json.list("lag")
        let silent = self.json.texts("silent").map {
            self.style.yellow("no node of \($0) responds") + ": its indexes are not listed\n"
        }.joined()
        let strong = self.json.texts("strong")
        let unlagged =
            strong.isEmpty
            ? ""
            : "strongly consistent (MRSC), no replication lag: \(NameList.text(strong, max: 8))\n"
                + self.style.dim("for the state of their replicas: atoll status\n")
        guard !entries.isEmpty else {
            guard strong.isEmpty else { return unlagged + StrandedView.text(self.json, self.style) }
            guard silent.isEmpty else { return silent }
            guard !self.isOfIndexes else { return "no table has a global index\n" }
            return Self.unlinked(self.json, self.style)
        }
        let wanted = self.seconds ?? entries.compactMap { $0["window"]?.int }.max() ?? 0
        let nameHeading = self.isOfIndexes ? "table/index" : "table"
        let hosts = HostView(self.json, self.style).text()
        var table = ReportTable(
            headings: [
                nameHeading, "from", "to", "window", "arrived", "p50", "p90", "p99", "max",
                "send delay", "backlog", "bytes", "oldest",
            ] + (hosts.isEmpty ? [] : ["clocks"]),
            conceding: [
                .drop("send delay"), .drop("p90"), .drop("bytes"), .drop("window"), .drop("max"),
                .drop("p50"), .shorten(nameHeading, to: 10), .drop("arrived"),
            ]
        )
        var note = ""
        for entry in entries {
            let window = entry["window"]?.int ?? 0
            guard window == wanted || window == 0 else { continue }
            let clocks = hosts.isEmpty ? [] : [HostView.cell(ClockOffset(in: entry))]
            table.row(Self.row(entry, window: window) + clocks)
            if case .atLeast = Self.arrived(entry) {
                note = self.style.dim(
                    "≥ arrived: samples from a stopped or unresponsive node are missing\n"
                )
            }
        }
        if !hosts.isEmpty {
            note += self.style.dim("clocks: the clock offset between hosts, included in the lag\n")
            note += "\n" + hosts
        }
        return table.rendered(self.style) + note + silent + unlagged
            + StrandedView.text(self.json, self.style)
    }

    /// Without global tables a region that died may still have what is nowhere else.
    public static func unlinked(_ json: JSONValue, _ style: TextStyle) -> String {
        "no table replicates between regions\n"
            + style.dim(
                "add a replica from a region that has the table: "
                    + ReplicaHint.command(to: "OTHER", from: "REGION", table: "TABLE") + "\n"
            ) + StrandedView.text(json, style)
    }

    private static func arrived(_ entry: JSONValue) -> Measured {
        guard let count = entry["count"]?.uint64 else { return .unknown }
        return entry["isWhole"]?.bool == false ? .atLeast(count) : .exact(count)
    }

    private static func row(_ entry: JSONValue, window: Int) -> [TableCell] {
        let changes = Measured("backlogChanges", of: entry)
        let names = ["p50Us", "p90Us", "p99Us", "maxUs", "untilSentP50Us"]
        let lags = names.map { name -> TableCell in
            .number(entry[name]?.uint64.map(self.microseconds) ?? "–")
        }
        return [
            .plain(entry["table"]?.string ?? ""), .plain(entry["source"]?.string ?? ""),
            .plain(entry["destination"]?.string ?? ""),
            .number(window == 0 ? "–" : "\(window) s"),
            .number(Self.arrived(entry).text()),
        ] + lags + [
            changes == .exact(0) ? .number("0") : .warningNumber(changes.text()),
            .number(Measured("backlogBytes", of: entry).text(Figures.bytes)),
            .number(Measured("watermarkAgeUs", of: entry).text(self.microseconds)),
        ]
    }

    private static func microseconds(_ value: UInt64) -> String { Figures.duration(value * 1_000) }
}

/// What regions that cannot send have, and no other region; a line or two each.
public enum StrandedView {
    private static let namedMax = 8

    public static func text(_ json: JSONValue, _ style: TextStyle) -> String {
        json.list("stranded").map { self.changes($0, style) + self.ownTables($0, style) }.joined()
    }

    /// Of global tables.
    private static func changes(_ entry: JSONValue, _ style: TextStyle) -> String {
        let region = entry["region"]?.string ?? "?"
        let heard =
            entry["sourceHeardMs"]?.uint64.map {
                "last seen \(Figures.duration($0 * 1_000_000)) ago"
            } ?? "it has never responded"
        let changes = Measured("backlogChanges", of: entry)
        guard let least = changes.least else {
            return style.yellow("the number of unreplicated changes in \(region) is unknown")
                + "; \(heard)\n"
        }
        guard least > 0 else {
            guard entry["answers"]?.bool != true else { return "" }
            let rest =
                entry["hasGlobalTables"]?.bool == true
                ? "; its writes to global tables until then have replicated" : ""
            return style.yellow("\(region) does not respond") + ", \(heard)\(rest)\n"
        }
        let noun = least == 1 ? "change exists" : "changes exist"
        return style.red("\(changes.text()) \(noun) only in \(region)") + "; \(heard)\n"
    }

    /// The tables of a region that does not answer which no other region has.
    private static func ownTables(_ entry: JSONValue, _ style: TextStyle) -> String {
        let names = entry.texts("ownTables")
        guard !names.isEmpty else { return "" }
        let region = entry["region"]?.string ?? "?"
        let count = entry["ownTableCount"]?.int ?? names.count
        let shown = names.prefix(self.namedMax)
        let more = count > shown.count ? " and \(count - shown.count) more" : ""
        let what = Figures.count(count, "table") + (count == 1 ? " exists" : " exist")
        return style.red("\(what) only in \(region)")
            + ": \(shown.joined(separator: ", "))\(more)\n"
    }
}
