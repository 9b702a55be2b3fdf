import ClusterFiles
import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Faults
import HTTPClient
import JSON
import Primitives
import Telemetry
import Topology

/// Combines the reports of all components into the status and the Prometheus metrics.
@MainLoop struct StatusReporter {
    let faults: FaultController
    let desk: ChangeDesk
    private var telemetry: Telemetry { self.faults.telemetry }
    private var processes: Processes { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    func status() async -> JSONValue {
        await self.processes.refreshReadiness()
        // All at once: a process that hangs costs each of them a second.
        async let changes = self.telemetry.changes.look()
        async let copyReport = self.telemetry.lookAtCopies()
        async let gatewayReport = self.processes.gateway.report()
        async let streams = self.telemetry.streams()
        async let route = self.processes.routes.status()
        async let daxReport = self.processes.dax.report()
        let answers = await self.processes.askAll("/_atoll/status", timeoutMilliseconds: 1_000)
        let (copies, gateway, dax, _) = await (copyReport, gatewayReport, daxReport, changes)
        let leaderless = copies.leaderless
        let withoutCatalog = leaderless.regionsWithoutCatalog
        let regions = self.cluster.topology.presentRegions.map { region -> JSONValue in
            let nodes = region.nodes.map { id -> JSONValue in
                let index = Int(id.index)
                let node = self.processes.nodes[index]
                return self.status(
                    of: node,
                    // It may have joined since all were asked.
                    index < answers.count ? answers[index] : nil,
                    hasCatalog: !withoutCatalog.contains(node.region)
                )
            }
            return [
                "name": .string(region.name),
                "port": .integer(self.cluster.ports.regions[Int(region.id.rank)]),
                "outage": self.processes.plan.endpoint(of: Int(region.id.rank)).outage.map {
                    .string($0)
                } ?? .null,
                "nodes": .array(nodes),
                "unled": .array(copies.unled(in: region.name).map { .integer($0) }),
                "tables": .array(
                    self.telemetry.changes.census.tableNames(in: region.name).map { .string($0) }
                ),
            ]
        }
        let (now, told) = (self.cluster.loop.now, LeaderlessGroups.told(of: leaderless))
        let strong = StrongTable.all(in: regions)
        let cuts = self.processes.hosts?.cuts(among: self.processes.nodes, answers) ?? []
        return [
            "cluster": .string(self.cluster.options.cluster),
            "phase": .string(
                ClusterWord.text(
                    phase: self.cluster.phase.rawValue,
                    regions: regions,
                    gateway: gateway,
                    isImpaired: !told.isEmpty || !cuts.isEmpty
                        || strong.contains(where: \.isRefusing),
                    dax: dax
                )
            ),
            "topology": .string(self.cluster.topology.path),
            "hosts": self.processes.hosts?.report(self.processes.nodes) ?? [],
            "cuts": .array(cuts), "uptimeMs": .integer((now - self.cluster.startedAt) / 1_000_000),
            "gatewayPort": .integer(self.cluster.ports.gateway),
            "scheme": .string(self.cluster.scheme),
            "gatewayRuns": .bool(gateway["pid"]?.int != nil),
            "gateway": gateway, "regions": .array(regions), "dax": .array(dax),
            "programs": self.processes.programs.json(
                zip(self.processes.nodes, answers).filter { !$0.0.isGone }.map { ($0.name, $1) }
            ),
            "change": self.desk.json, "route": await route ?? .null,
            "time": .integer(self.cluster.topology.tables.time.factor),
            "strong": .array(strong.map(\.json)),
            "stranded": self.telemetry.stranded(), "leaderless": self.json(told),
            "shortStreams": await streams.shortened,
            "faults": JSONValue(encoding: self.faults.list),
            "events": self.latestEvents(now: now),
        ]
    }

    private func latestEvents(now: UInt64) -> JSONValue {
        .array(
            self.cluster.log.events.suffix(10).map {
                ["agoMs": .integer((now - $0.at) / 1_000_000), "text": .string($0.text)]
            }
        )
    }

    /// What the supervisor knows of a process, and what the node says of itself.
    private func status(of node: NodeProcess, _ answer: JSONValue?, hasCatalog: Bool) -> JSONValue {
        var state = node.state(report: answer)
        state.hasCatalog = hasCatalog
        // Programs that use the deprecated "fault pause" expect the state "paused".
        let holders = self.processes.plan.faults(keeping: node.index, .stopped)
        let isPaused =
            state.isRunning && state.isFrozen
            && self.faults.scheduler.faults.contains {
                holders.contains($0.id) && $0.request.usesFormerName
            }
        return [
            "name": .string(node.name), "zone": .string(node.node.zone),
            "port": .integer(node.port), "pid": node.pid.map { .integer($0) } ?? .null,
            "standing": .string(self.cluster.standing(of: node).rawValue),
            "state": .string(isPaused ? "paused" : state.text), "wiped": .bool(node.isErased),
            "lastExit": node.lastExit.map { .string($0) } ?? .null, "report": answer ?? .null,
            "copies": node.filling?.json ?? .null,
        ]
    }

    /// How the refilling of nodes goes, and what stands in its way.
    func copyStatus() async -> JSONValue {
        let report = await self.telemetry.lookAtCopies()
        return [
            "nodes": .array(
                self.processes.members.map { node in
                    [
                        "name": .string(node.name), "region": .string(node.region),
                        "copies": node.filling?.json ?? .null,
                        "heldBy": .array(self.holders(of: node).map { .string($0) }),
                    ]
                }
            ),
            "leaderless": self.json(LeaderlessGroups.told(of: report.leaderless)),
        ]
    }

    private func json(_ groups: [LeaderlessGroups]) -> JSONValue {
        .array(groups.map { $0.json(self.cluster.renewal(of: $0.region)) })
    }

    /// The faults that keep a node from running.
    private func holders(of node: NodeProcess) -> [String] {
        self.processes.plan.process(of: node.index).map { effect in
            self.processes.plan.faults(keeping: node.index, effect).map { "f\($0)" }
        } ?? []
    }

    /// What Prometheus is told.
    func scrape() async -> Scrape {
        async let collected: Void = self.telemetry.usage.collect(withKeys: false)
        let status = await self.status()
        await collected
        return self.telemetry.scrape(status: status)
    }
}
