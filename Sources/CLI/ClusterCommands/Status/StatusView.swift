import ClusterReports
public import CommandKit
import ControlAPI
public import JSON

/// `atoll status` for people: nodes, tables, faults and what happened last.
public struct StatusView {
    private let json: JSONValue
    private let style: TextStyle
    var hasPartitions = false
    /// ``ParsedCommand/choice``.
    var choice = ""

    public init(_ json: JSONValue, _ style: TextStyle) {
        self.json = json
        self.style = style
    }

    private var regions: [JSONValue] { self.json.list("regions") }

    public var text: String {
        let dax = DaxTables(clusters: self.json.list("dax"), style: self.style).nodes
        var text = self.headline + "\n" + self.nodeTable + "\n" + dax + self.tableTable
        text += StrongTable.text(self.json.list("strong"), self.style)
        let hosts = HostView(self.json, self.style).text()
        if !hosts.isEmpty { text += "\n" + hosts }
        for node in self.regions.flatMap({ $0.list("nodes") }) {
            if let end = Self.longEnd(of: node) {
                text +=
                    self.style.red("\(node["name"]?.string ?? "?") is not running: ") + end + "\n"
            }
            guard let stall = NodeState.stall(node["report"]) else { continue }
            text += self.style.red("\(node["name"]?.string ?? "?") cannot write: ") + stall + "\n"
        }
        for group in self.json.list("leaderless") {
            text += self.style.red("no leader: ") + (group["text"]?.string ?? "?") + "\n"
            if let hint = group["hint"]?.string { text += self.style.dim("  \(hint)\n") }
        }
        text += ProgramView(self.json.list("programs")).notice(self.style)
        text += ChangeView(json: self.json["change"] ?? .null, style: self.style).status
        text += RouteView(json: self.json["route"] ?? .null, style: self.style).summary
        text += TraceNotice.text(self.json, self.style)
        text += LongRuleNotice.text(self.json, self.style)
        text += StrandedView.text(self.json, self.style)
        text += StreamTable.shortened(self.json.list("shortStreams"), self.style)
        if self.hasPartitions { text += "\n" + self.partitionTable }
        let faults: [FaultStatus] = (try? self.json["faults"]?.decoded()) ?? []
        if !faults.isEmpty {
            text += "\n" + FaultView(self.style, choice: self.choice).list(faults)
        }
        let events = self.json.list("events")
        for event in events.suffix(5) {
            let ago = Figures.duration((event["agoMs"]?.uint64 ?? 0) * 1_000_000)
            let line = (event["text"]?.string ?? "").split(separator: "\n").first ?? ""
            text += self.style.dim("\(ago) ago: ") + line + "\n"
        }
        return text
    }

    private var headline: String {
        let nodes = self.regions.flatMap { $0.list("nodes") }
        let ready = nodes.filter { $0["state"]?.string == "ready" }.count
        let name = self.style.bold(self.json["cluster"]?.string ?? "?")
        let phase = self.json["phase"]?.string ?? "?"
        let isReady = phase == "ready"
        let uptime = Figures.duration((self.json["uptimeMs"]?.uint64 ?? 0) * 1_000_000)
        let state =
            "\(name): \(isReady ? phase : self.style.yellow(phase)), up \(uptime), "
            + "\(ready) of \(nodes.count) nodes ready,"
        let isNarrow = self.style.width.map { $0 < Self.headlineWidth } ?? false
        return state + (isNarrow ? "\n  " : " ") + "gateway \(self.gateway)\n" + self.outages
    }

    /// On a narrower terminal the gateway has a line of its own.
    private static let headlineWidth = 100

    /// The regions that fail their clients although nodes are well; a line each.
    private var outages: String {
        self.regions.compactMap { region in
            guard let outage = region["outage"]?.string else { return nil }
            // The values of `outage` are stable JSON; people see the names of `--shape`.
            let effect =
                outage == "never answers"
                ? "is silent" : outage.replacing("answers ", with: "returns error ")
            let isPartial = outage == OutageWords.failsSome
            return self.style.red(isPartial ? "errors for clients: " : "down for clients: ")
                + "\(region["name"]?.string ?? "?"), whose endpoint \(effect)\n"
        }.joined()
    }

    /// Its address, or why there is none; and how often it had to be started again.
    private var gateway: String {
        let gateway = self.json["gateway"] ?? .null
        let state = gateway["state"]?.string ?? "?"
        let port = gateway["port"]?.int ?? 0
        let scheme = self.json["scheme"]?.string ?? "http"
        var text = state == "ready" ? "\(scheme)://127.0.0.1:\(port)" : self.style.red(state)
        guard let end = gateway["lastEnd"], let how = end["how"]?.string else { return text }
        let ago = Figures.duration((end["agoMs"]?.uint64 ?? 0) * 1_000_000)
        let restarts = gateway["restarts"]?.int ?? 0
        text +=
            " (restarted \(restarts) \(restarts == 1 ? "time" : "times"); last exit \(ago) ago: "
        text += how
        if let next = gateway["nextStartMs"]?.uint64 {
            text += "; next start in \(Figures.duration(next * 1_000_000))"
        }
        return text + ")"
    }

    private var nodeTable: String {
        var table = ReportTable(
            headings: [
                "region", "node", "state", "pid", "port", "leads", "groups", "ring", "memory",
                "clock", "disk", "up",
            ],
            conceding: [
                .drop("ring"), .drop("groups"), .drop("memory"), .drop("leads"), .drop("port"),
                .drop("pid"), .drop("up"),
            ]
        )
        for region in self.regions {
            for (index, node) in region.list("nodes").enumerated() {
                let report = node["report"] ?? .null
                table.row([
                    .plain(index == 0 ? region["name"]?.string ?? "" : ""),
                    .plain(node["name"]?.string ?? ""), Self.state(node),
                    .number(node["pid"]?.numberText ?? "–"),
                    .number(node["port"]?.numberText ?? ""),
                    .number(report["groups"]?["leading"]?.numberText ?? "–"),
                    .number(report["groups"]?["total"]?.numberText ?? "–"),
                    .number(Self.share(of: node["name"]?.string ?? "", report)),
                    .number(report["residentBytes"]?.uint64.map(Figures.bytes) ?? "–"),
                    Self.clock(report), Self.disk(node),
                    .number(
                        report["uptimeMs"]?.uint64.map { Figures.duration($0 * 1_000_000) } ?? "–"
                    ),
                ])
            }
        }
        return table.rendered(self.style)
    }

    private static func clock(_ report: JSONValue) -> TableCell {
        let offset = report["clock"]?["offsetNs"]?.int ?? 0
        return offset == 0
            ? .number("–") : .warningNumber(Figures.signedDuration(Int64(offset)))
    }

    /// Of a process that does not answer nobody knows more than what was done to its disk.
    private static func disk(_ node: JSONValue) -> TableCell {
        if node["wiped"]?.bool == true { return .bad("erased") }
        switch node["report"]?["disk"]?.string {
        case "ok": return .plain("ok")
        case let state?: return .bad(state)
        case nil: return .plain("–")
        }
    }

    private static func state(_ node: JSONValue) -> TableCell {
        let state = node["state"]?.string ?? "?"
        switch state {
        case "ready":
            let standing = node["standing"]?.string ?? "member"
            return standing == "member" ? .good(state) : .warning("ready, \(standing)")
        case "refilling":
            // Leaders know how much is placed there; none may be left to ask.
            guard let copies = node["copies"], let placed = copies["placed"]?.int, placed > 0 else {
                return .warning("rebuilding: ?")
            }
            return .warning("rebuilding: \(copies["whole"]?.int ?? 0) of \(placed)")
        case "disk full", "disk fails": return .bad(state)
        case "dead":
            return .bad(
                self.longEnd(of: node) == nil
                    ? "dead: \(node["lastExit"]?.string ?? "?")" : "dead: see below"
            )
        default: return .warning(state)
        }
    }

    /// Why a node is dead, where an agent has said more of that than a cell takes.
    private static func longEnd(of node: JSONValue) -> String? {
        node["lastExit"]?.string.flatMap { node["state"] == "dead" && $0.count > 30 ? $0 : nil }
    }

    /// A node's part of its region's ring: `33.1 %`.
    private static func share(of name: String, _ report: JSONValue) -> String {
        let entry = report["ring"]?.array?.first { $0["node"]?.string == name }
        guard let text = entry?["share"]?.numberText, let share = Double(text) else { return "–" }
        let tenths = Int((share * 1000).rounded())
        return "\(tenths / 10).\(tenths % 10) %"
    }

    private var tableTable: String {
        var table = ReportTable(
            headings: ["table", "region", "status", "partitions led", "items", "bytes", "leaders"],
            conceding: [.shorten("leaders", to: 12), .drop("leaders"), .drop("bytes")]
        )
        let all = self.regions.map { region in
            let last = region.texts("tables")
            return (region["name"]?.string ?? "", TableReport.all(in: region), last)
        }
        let names = Set(all.flatMap { $0.1.map(\.name) + $0.2 }).sorted()
        for name in names {
            for (region, tables, last) in all {
                guard let report = tables.first(where: { $0.name == name }) else {
                    // Of a region where nobody answers, only what it had is known.
                    if tables.isEmpty, last.contains(name) {
                        let unknown = [TableCell](repeating: .number("–"), count: 3)
                        table.row(
                            [.plain(name), .plain(region), .warning("unknown")] + unknown
                                + [.plain("")]
                        )
                    }
                    continue
                }
                table.row([
                    .plain(name), .plain(region), report.standing, report.ledText,
                    .number(report.items.text()), .number(report.bytes.text(Figures.bytes)),
                    .dim(report.leaders.joined(separator: " ")),
                ])
            }
        }
        guard names.isEmpty else { return table.rendered(self.style) }
        let isKnown = self.json["leaderless"]?.array?.isEmpty ?? true
        return isKnown ? "no tables yet\n" : "cannot list the tables until a leader is available\n"
    }

    private var partitionTable: String {
        var table = ReportTable(
            headings: [
                "table", "region", "partition", "leader", "term", "commit", "applied", "items",
                "bytes",
            ],
            conceding: [.drop("commit"), .drop("applied"), .drop("term"), .drop("bytes")]
        )
        for region in self.regions {
            for report in TableReport.all(in: region) {
                for partition in report.partitions {
                    let lead = partition.lead
                    let figures = ["term", "commit", "applied", "items"].map { name -> TableCell in
                        .number(lead?[name]?.numberText ?? "–")
                    }
                    table.row(
                        [
                            .plain(report.name), .plain(region["name"]?.string ?? ""),
                            .number("\(partition.place)"),
                            lead.map { .plain($0["leader"]?.string ?? "–") } ?? .bad("none"),
                        ] + figures + [.number(lead?["bytes"]?.uint64.map(Figures.bytes) ?? "–")]
                    )
                }
            }
        }
        return table.rendered(self.style)
    }
}
