import ClusterReports
public import CommandKit
public import ControlAPI

/// Renders the output of `atoll status`: nodes, tables, faults and recent events.
public struct StatusView {
    private let status: ClusterStatus
    private let style: TextStyle
    /// Nil if the nodes run on other hosts, which report their resident size instead.
    var memory: MemoryUsage?
    var disk: DiskUsage?
    /// The options that select the cluster in suggested commands.
    var clusterOption = ""

    public init(_ status: ClusterStatus, _ style: TextStyle) {
        self.status = status
        self.style = style
    }

    public var text: String {
        let dax = DaxStatusView(clusters: self.status.dax ?? [], style: self.style).nodes
        var text = self.headline + "\n" + self.nodeTable + "\n" + dax + self.tableTable
        text += MRSCTableReport.renderStatus(self.status.strong ?? [], style: self.style)
        text += self.disk?.render(self.style) ?? ""
        text += self.memory?.text ?? ""
        let hosts = HostStatusView(
            self.status.hosts ?? [],
            cuts: self.status.cuts ?? [],
            self.style
        )
        .render()
        if !hosts.isEmpty { text += "\n" + hosts }
        if let application = self.status.application {
            text += "\n" + ApplicationView.render(application, style: self.style)
        }
        for node in self.status.nodes {
            if let end = Self.exitReasonTooLongForCell(of: node) {
                text +=
                    self.style.red("\(node.name) is not running: ") + end + "\n"
            }
            guard let stall = node.report?.diskError else { continue }
            text += self.style.red("\(node.name) cannot write: ") + stall + "\n"
        }
        for group in self.status.leaderless {
            text += self.style.red("no leader: ") + group.text + "\n"
            if let hint = group.hint { text += self.style.dim("  \(hint)\n") }
        }
        text += self.blockedDeletions + self.unconfirmedTables
        text += BinaryVersionView(self.status.programs).renderMixedVersionNotice(self.style)
        text += self.status.change?.renderProgress(self.style) ?? ""
        text += self.status.route.map { GlobalEndpointView($0, self.style).summary } ?? ""
        text += TracingStatusView.render(self.status, style: self.style)
        text += TimeScaleStatusView.render(self.status, style: self.style)
        text += UnreplicatedDataView.render(self.status.stranded, style: self.style)
        text += StreamStatusView.renderEarlyTrimWarning(self.status.shortStreams, style: self.style)
        if !self.status.faults.isEmpty {
            text +=
                "\n"
                + FaultView(self.style, clusterOption: self.clusterOption).renderFaultList(
                    self.status.faults
                )
        }
        if let outage = self.status.latestOutage {
            text += "\n" + OutageView(outage, self.style).text + "\n"
        }
        for event in self.status.events.suffix(5) {
            let ago = DisplayFormat.duration(event.agoMs * 1_000_000)
            let line = event.text.split(separator: "\n").first ?? ""
            text += self.style.dim("\(ago) ago: ") + line + "\n"
        }
        return text
    }

    /// Explains why tables stay DELETING in regions that lack leaders.
    private var blockedDeletions: String {
        var text = ""
        for region in self.status.regions where !region.unled.isEmpty {
            let tables = TableReport.collectTables(in: region)
            let unavailable = tables.filter { !$0.isDeleting && $0.ledCount < $0.partitions.count }
            let names = NameListFormatter.format(unavailable.map(\.name), max: 3)
            let reason =
                region.unled.contains(0) || unavailable.isEmpty
                ? "the region lacks leaders; bring its nodes back"
                : "tables without leaders may need its transaction outcomes; bring their nodes "
                    + "back, or also delete \(names)"
            for table in tables where table.isDeleting {
                text += self.style.yellow("\(table.name) in \(region.name) may stay DELETING: ")
                text += reason + "\n"
            }
        }
        return text
    }

    /// Warns of nodes that serve their last known tables because the catalog's voters are gone.
    private var unconfirmedTables: String {
        self.status.regions.compactMap { region in
            let nodes = region.nodes.filter { node in
                guard let report = node.report, !report.tables.isEmpty else { return false }
                let dead = report.peers.filter { !$0.connected }.map(\.node)
                guard !dead.isEmpty || region.nodes.contains(where: \.wiped) else { return false }
                return region.unled.contains(0) || report.catalog.leader.map(dead.contains) != false
            }
            guard !nodes.isEmpty else { return nil }
            let names = NameListFormatter.format(nodes.map(\.name), max: 3)
            return self.style.yellow("\(names) may serve deleted tables: ")
                + "no catalog leader is reachable\n"
        }.joined()
    }

    private var headline: String {
        let nodes = self.status.nodes
        let ready = nodes.filter { $0.state == "ready" }.count
        let name = self.style.bold(self.status.cluster)
        let phase = self.status.phase
        let isReady = phase == "ready"
        let uptime = DisplayFormat.duration(self.status.uptimeMs * 1_000_000)
        let state =
            "\(name): \(isReady ? phase : self.style.yellow(phase)), up \(uptime), "
            + "\(ready) of \(nodes.count) nodes ready,"
        let isNarrow = self.style.width.map { $0 < Self.headlineWidth } ?? false
        return state + (isNarrow ? "\n  " : " ") + "gateway \(self.gateway)\n" + self.outages
    }

    /// On a narrower terminal the gateway has a line of its own.
    private static let headlineWidth = 100

    /// One line for each region whose endpoint fails clients, even if its nodes are healthy.
    private var outages: String {
        self.status.regions.compactMap { region in
            guard let failure = region.requestFailure else { return nil }
            let effect =
                switch failure.shape {
                case _ where failure.isPartial: "whose endpoint \(failure.text)"
                case .dead: "whose processes were killed"
                case .cut: "which is cut off"
                case .silent, .slow: "whose endpoint is \(failure.text)"
                case .reject, .errors: "whose endpoint \(failure.text)"
                }
            return self.style.red(failure.isPartial ? "errors for clients: " : "down for clients: ")
                + "\(region.name), \(effect)\n"
        }.joined()
    }

    /// The gateway's address or state, and its restart count.
    private var gateway: String {
        let gateway = self.status.gateway
        let state = gateway.state
        let port = gateway.port
        let scheme = self.status.scheme ?? "http"
        var text = state == "ready" ? "\(scheme)://127.0.0.1:\(port)" : self.style.red(state)
        guard let end = gateway.lastEnd else { return text }
        let ago = DisplayFormat.duration(end.agoMs * 1_000_000)
        let restarts = gateway.restarts
        text +=
            " (restarted \(restarts) \(restarts == 1 ? "time" : "times"); last exit \(ago) ago: "
        text += end.how
        if let next = gateway.nextStartMs {
            text += "; next start in \(DisplayFormat.duration(next * 1_000_000))"
        }
        return text + ")"
    }

    private var nodeTable: String {
        let memoryHeading = self.memory == nil ? "resident" : "memory"
        var table = ReportTable(
            headings: [
                "region", "node", "state", "pid", "port", "leads", "groups", "ring", memoryHeading,
                "clock", "disk", "up",
            ],
            shrinking: [
                .drop("ring"), .drop("groups"), .drop(memoryHeading), .drop("leads"), .drop("port"),
                .drop("pid"), .drop("up"),
            ]
        )
        for region in self.status.regions {
            for (index, node) in region.nodes.enumerated() {
                let report = node.report
                let bytes = self.memory.map { $0.nodeBytes[node.name] } ?? report?.residentBytes
                table.addRow([
                    .plain(index == 0 ? region.name : ""),
                    .plain(node.name), Self.stateCell(for: node),
                    .count(node.pid), .count(node.port),
                    .count(report?.groups.leading), .count(report?.groups.total),
                    .number(Self.formatRingShare(of: node)),
                    .number(bytes.map(DisplayFormat.bytes) ?? "–"),
                    Self.clockOffsetCell(report?.clock.offsetNs ?? 0), Self.diskCell(for: node),
                    .number(report.map { DisplayFormat.duration($0.uptimeMs * 1_000_000) } ?? "–"),
                ])
            }
        }
        return table.rendered(self.style)
    }

    private static func clockOffsetCell(_ offset: Int64) -> TableCell {
        offset == 0 ? .number("–") : .warningNumber(DisplayFormat.signedDuration(offset))
    }

    /// For an unresponsive node, only a wipe of its disk is known.
    private static func diskCell(for node: ClusterStatus.Node) -> TableCell {
        if node.wiped { return .bad("erased") }
        switch node.report?.disk {
        case "ok": return .plain("ok")
        case let state?: return .bad(state)
        case nil: return .plain("–")
        }
    }

    private static func stateCell(for node: ClusterStatus.Node) -> TableCell {
        let state = node.state
        switch state {
        case "ready":
            return node.standing == "member" ? .good(state) : .warning("ready, \(node.standing)")
        case "refilling":
            // Only leaders know how many replicas are placed there, and none may respond.
            guard let copies = node.copies, copies.placed > 0 else {
                return .warning("rebuilding: ?")
            }
            return .warning("rebuilding: \(copies.whole) of \(copies.placed)")
        case "disk full", "disk fails": return .bad(state)
        case "dead":
            return .bad(
                self.exitReasonTooLongForCell(of: node) == nil
                    ? "dead: \(node.lastExit ?? "?")" : "dead: see below"
            )
        default: return .warning(state)
        }
    }

    /// Returns a dead node's exit reason if it is too long for a table cell.
    private static func exitReasonTooLongForCell(of node: ClusterStatus.Node) -> String? {
        node.lastExit.flatMap { node.state == "dead" && $0.count > 30 ? $0 : nil }
    }

    /// Returns a node's share of its region's hash ring: `33.1 %`.
    private static func formatRingShare(of node: ClusterStatus.Node) -> String {
        guard let share = node.report?.ring.first(where: { $0.node == node.name })?.share else {
            return "–"
        }
        let tenths = Int((share * 1000).rounded())
        return "\(tenths / 10).\(tenths % 10) %"
    }

    private var tableTable: String {
        var table = ReportTable(
            headings: ["table", "region", "status", "partitions led", "items", "bytes", "leaders"],
            shrinking: [.shorten("leaders", to: 12), .drop("leaders"), .drop("bytes")]
        )
        let all = self.status.regions.map {
            ($0.name, TableReport.collectTables(in: $0), $0.tables)
        }
        let names = Set(all.flatMap { $0.1.map(\.name) + $0.2 }).sorted()
        for name in names {
            for (region, tables, last) in all {
                guard let report = tables.first(where: { $0.name == name }) else {
                    // For an unresponsive region, only its last reported tables are known.
                    if tables.isEmpty, last.contains(name) {
                        let unknown = [TableCell](repeating: .number("–"), count: 3)
                        table.addRow(
                            [.plain(name), .plain(region), .warning("unknown")] + unknown
                                + [.plain("")]
                        )
                    }
                    continue
                }
                table.addRow([
                    .plain(name), .plain(region), report.statusCell, report.ledText,
                    .number(report.items.formatted()),
                    .number(report.bytes.formatted(DisplayFormat.bytes)),
                    .dim(report.leaders.joined(separator: " ")),
                ])
            }
        }
        guard names.isEmpty else { return table.rendered(self.style) }
        let isKnown = self.status.leaderless.isEmpty
        return isKnown ? "no tables yet\n" : "cannot list the tables until a leader is available\n"
    }
}
