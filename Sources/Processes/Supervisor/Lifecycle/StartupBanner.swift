import ClusterFiles
import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Faults
import Primitives
import Telemetry
import Topology
import Tracing
import UserText

/// Prints the endpoints and settings once the cluster serves, in at most 12 lines.
///
/// Each topic has one line, whatever the cluster's size. Warnings precede the banner.
@MainLoop struct StartupBanner {
    let faults: FaultController
    let remote: RemoteAPISettings?
    let project: (any StartupProject)?
    private var telemetry: Telemetry { self.faults.telemetry }
    private var processes: ClusterProcessManager { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    /// The configured and the measured round trip between two regions.
    struct RoundTrip {
        var from: String
        var to: String
        var configured: Nanoseconds
        var measured: Nanoseconds?
        /// The real network's share of the round trip between hosts.
        var realLatency: Nanoseconds?
        var isAsConfigured: Bool
    }

    /// The number of regions or tables whose names fit one line of a terminal.
    private static let listedMax = 3

    /// The two settings that a resumed cluster may have from an earlier start's options.
    private var lagAndCapacity: String {
        let topology = self.cluster.topology
        let lag =
            topology.regions.count > 1 ? "replication lag: \(topology.replication.name); " : ""
        return lag + "capacity: \(CapacitySetting(topology.tables.capacity).summary)"
    }

    private var modes: [String] {
        let topology = self.cluster.topology
        let home = topology.region(topology.defaultRegion).name
        return [
            topology.tables.isImmediate ? "immediate: no table waiters or stale reads" : nil,
            topology.servesAnyRegion ? "\(home) serves all other region names" : nil,
            self.cluster.options.traces.map {
                "sending \($0.shareText) of traces to \($0.address)"
            },
        ].compactMap { $0 }
    }

    private var security: String? {
        let security = self.cluster.topology.security
        guard !security.isOff else { return nil }
        let path = self.cluster.directory.certificates + "/ca.pem"
        guard security.tls != .off, Files.exists(path) else { return security.text }
        return security.text + "; trust it with --cacert \(TextEscaper.quoteForShell(path))"
    }

    /// Warns of the ports that other machines can reach.
    private func printAccessWarnings() {
        if let remote = self.remote {
            self.cluster.logLine(
                self.cluster.style.yellow(
                    "HTTP API on \(remote.address.text):\(self.cluster.ports.control): "
                )
                    + "not encrypted; callers need the token in \(remote.tokenSource)"
            )
        }
        guard !self.cluster.options.address.isLoopback else { return }
        let security = self.cluster.topology.security
        let isClear = security.tls != .required
        self.cluster.logLine(
            self.cluster.style.yellow("listening on \(self.cluster.options.address.text): ")
                + (security.signatures == .checked
                    ? "any client with an access key can connect"
                        + (isClear ? ", even without TLS" : "")
                    : "any client that can reach these ports can read and write everything")
        )
    }

    private var dashboardLink: String {
        let port = self.cluster.ports.control
        let isInContainer = self.remote != nil && ContainerEnvironment.isActive
        let note = isInContainer ? "publish port \(port)" : "Prometheus: /metrics"
        guard self.remote?.linkWithToken(port: port) != nil else {
            return "http://127.0.0.1:\(port)  (\(note))"
        }
        let place = isInContainer ? " in the container" : ""
        return "for its link, run\(place): atoll status --link\(self.clusterOption)  (\(note))"
    }

    private var clusterOption: String {
        ClusterDirectory.clusterCommandLineFlag(for: self.cluster.options.cluster)
    }

    func printBanner() async {
        let trips = await self.measureRoundTrips()
        let routing = await self.processes.routes.fetchRouting().map {
            "global endpoint http://127.0.0.1:\($0.proxyPort), \($0.policy); "
                + "DNS on port \($0.dnsPort)"
        }
        self.printAccessWarnings()
        await self.printNewRegionHints()
        let tables = (try? self.project?.readTableNames(for: self.cluster.topology)) ?? []
        let gateway = "\(self.cluster.scheme)://127.0.0.1:\(self.cluster.ports.gateway)"
        let rows: [(label: String, text: String?)] = [
            ("endpoint", "\(gateway)  (all regions)"),
            ("regions", self.regionSummary),
            ("routing", routing),
            ("DAX", self.daxSummary),
            ("network", self.formatRoundTrips(trips)),
            ("settings", self.lagAndCapacity),
            ("mode", self.modes.joined(separator: "; ")),
            ("security", self.security),
            ("tables", NameListFormatter.format(tables, max: Self.listedMax)),
            ("dashboard", self.dashboardLink),
            ("connect", "eval \"$(atoll env\(self.clusterOption))\""),
        ]
        let width = rows.map(\.label.count).max() ?? 0
        for case (let label, let text?) in rows where !text.isEmpty {
            let gap = String(repeating: " ", count: width - label.count)
            self.cluster.logLine("  \(self.cluster.style.dim(label))\(gap)  \(text)")
        }
        self.printReadyLine()
    }

    private func printReadyLine() {
        let elapsed = DisplayFormat.duration(self.cluster.loop.now - self.cluster.startedAt)
        guard self.processes.hosts == nil else {
            let end = "\(self.stopCommand) heals all faults and leaves the nodes running"
            return self.cluster.logLine(
                self.cluster.style.dim("  attached after \(elapsed); \(end)")
            )
        }
        let isEmpty = self.cluster.options.startupPlan.startsFresh && self.project == nil
        let contents = isEmpty ? ", empty" : ""
        let damaged = self.processes.nodes.filter(\.hasCorruptData).map(\.name)
        let missing =
            damaged.isEmpty
            ? "" : self.cluster.style.red(" without \(NameListFormatter.format(damaged, max: 8))")
        self.cluster.logLine(
            self.cluster.style.dim(
                "  ready after \(elapsed)\(contents)\(missing); "
                    + "data in \(self.cluster.directory.path); "
                    + "\(self.stopCommand) stops it"
            )
        )
    }

    /// The command or key that stops this cluster.
    private var stopCommand: String {
        self.cluster.options.start.isDetached ? "atoll down" + self.clusterOption : "Ctrl-C"
    }

    /// Prints how to add a table replica to each new, empty region.
    private func printNewRegionHints() async {
        let plan = self.cluster.options.startupPlan
        let served = plan.membership.regions.filter { !$0.awaitedTables.isEmpty }.map(\.name)
        let joining = plan.joining.filter { !served.contains($0) }
        // A project's tables get their replicas without the user's help.
        guard !joining.isEmpty, self.project == nil else { return }
        await self.telemetry.replication.poll()
        let regions = self.cluster.regionNames.filter {
            !self.cluster.options.startupPlan.joining.contains($0)
        }
        // An MRSC table cannot gain a replica.
        let strong = Set(self.telemetry.replication.summary.strongTables.map(\.name))
        let donor = regions.lazy.map { region in
            (
                region,
                self.telemetry.replication.summary.tableNames(in: region).filter {
                    !strong.contains($0)
                }
            )
        }.first { !$0.1.isEmpty }
        self.cluster.logLine(
            NameListFormatter.format(joining, max: Self.listedMax)
                + (joining.count == 1 ? " is new and has" : " are new and have")
                + " no tables yet; to add a replica:\n  "
                + AddReplicaCommandHint.awsCommandLine(
                    to: joining[0],
                    from: donor?.0 ?? regions[0],
                    table: donor?.1.first ?? "TABLE"
                )
        )
    }

    /// The first regions with the ports of their own endpoints, and the numbers of nodes and hosts.
    private var regionSummary: String {
        let regions = self.cluster.topology.presentRegions.map {
            "\($0.name) :\(self.cluster.ports.regions[Int($0.id.rank)])"
        }
        let rest = regions.count - Self.listedMax
        let members = self.processes.members
        let ready = members.count { $0.condition == .ready }
        let nodes = DisplayFormat.pluralize(members.count, "node")
        let hosts = self.processes.hosts?.hostStatuses(of: self.processes.nodes)
        return regions.prefix(Self.listedMax).joined(separator: ", ")
            + (rest > 0 ? " and \(rest) more; " : "; ")
            + (ready == members.count ? nodes : self.cluster.style.yellow("\(ready) of \(nodes)"))
            + (hosts.map { " on " + DisplayFormat.pluralize($0.count, "host") } ?? "")
    }

    private var daxSummary: String? {
        let clusters = self.processes.dax.clusters.map(\.status)
        guard let first = clusters.first else { return nil }
        let rest = clusters.count > 1 ? "; \(clusters.count - 1) more: atoll status" : ""
        return "\(first.url), or \(first.endpoint) for SDKs" + rest
    }

    private func firstRunningNode(in region: Int) -> Int {
        let members = self.cluster.topology.regions[region].nodes.map { Int($0.index) }
        return members.first { self.processes.nodes[$0].shouldRespond } ?? members[0]
    }

    /// Probes all pairs of regions concurrently, between the first running node of each.
    ///
    /// It retries for up to two seconds, because the nodes may still be connecting.
    private func measureRoundTrips() async -> [RoundTrip] {
        var pairs: [(from: Int, to: Int)] = []
        let ranks = self.cluster.topology.presentRanks
        for from in ranks {
            for to in ranks where from < to { pairs.append((from, to)) }
        }
        let links = pairs.map { pair in
            DirectedLink(
                from: self.firstRunningNode(in: pair.from),
                to: self.firstRunningNode(in: pair.to)
            )
        }
        let deadline = self.cluster.loop.now + 2_000_000_000
        while true {
            let probes = await self.faults.probes.probeLinks(
                links.map { ($0, self.processes.plan.linkExpectation(for: $0)) },
                count: 3
            )
            let trips = pairs.indices.map { index in
                let probe = probes[index]
                let expectation = self.processes.plan.linkExpectation(for: links[index])
                return RoundTrip(
                    from: self.cluster.topology.regions[pairs[index].from].name,
                    to: self.cluster.topology.regions[pairs[index].to].name,
                    configured: expectation.roundTrip,
                    measured: probe?.roundTripMedian,
                    realLatency: probe?.realLatency,
                    isAsConfigured: probe.map(expectation.matchesProbe) ?? false
                )
            }
            if trips.allSatisfy(\.isAsConfigured) || self.cluster.loop.now > deadline {
                return trips
            }
            await self.cluster.loop.sleep(milliseconds: 20)
        }
    }

    /// Summarizes the round trips, and shows the first that is not as configured.
    private func formatRoundTrips(_ trips: [RoundTrip]) -> String? {
        guard let first = trips.first else { return nil }
        let wrong = trips.filter { !$0.isAsConfigured }
        let example = wrong.first.map { self.cluster.style.red("✗ ") + self.formatRoundTrip($0) }
        guard trips.count > 1 else {
            return "round trips measured: " + (example ?? self.formatRoundTrip(first))
        }
        let times = trips.compactMap(\.measured)
        let range = [times.min(), times.max()].compactMap { $0.map(DisplayFormat.milliseconds) }
        return
            "round trips measured: \(trips.count - wrong.count) of \(trips.count) as configured, "
            + (example ?? range.joined(separator: " to "))
    }

    private func formatRoundTrip(_ trip: RoundTrip) -> String {
        let measured = trip.measured.map(DisplayFormat.milliseconds) ?? "no answer"
        let real =
            trip.realLatency.map { ", plus \(DisplayFormat.milliseconds($0)) real network latency" }
            ?? ""
        return "\(trip.from) ⇄ \(trip.to) \(measured) (configured "
            + "\(DisplayFormat.milliseconds(trip.configured))\(real))"
    }
}
