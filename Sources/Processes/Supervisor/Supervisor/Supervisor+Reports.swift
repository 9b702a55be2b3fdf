import CommandKit
import EventLoop
import HTTPClient
import JSON
import Primitives
import Topology

/// What the cluster looks like, gathered from its nodes.
extension Supervisor {
    /// Asks every node that runs; nil for those that gave no answer.
    func askAll(_ target: String, timeoutMilliseconds: UInt64 = 2_000) async -> [JSONValue?] {
        await self.http.ask(self.nodes, target, timeoutMilliseconds: timeoutMilliseconds)
            .map { $0?.json }
    }

    func status() async -> JSONValue {
        await self.refreshReadiness()
        // All at once: a process that hangs costs each of them a second.
        async let changes = self.changes.look()
        async let copyReport = self.lookAtCopies()
        async let gatewayReport = self.gateway.report()
        async let streams = self.streams()
        async let route = self.routes.status()
        async let daxReport = self.dax.report()
        let answers = await self.askAll("/_atoll/status", timeoutMilliseconds: 1_000)
        let (copies, gateway, dax, _) = await (copyReport, gatewayReport, daxReport, changes)
        let leaderless = copies.leaderless
        let withoutCatalog = leaderless.regionsWithoutCatalog
        let regions = self.topology.presentRegions.map { region -> JSONValue in
            let nodes = region.nodes.map { id -> JSONValue in
                let index = Int(id.index)
                let node = self.nodes[index]
                return self.status(
                    of: node,
                    // It may have joined since all were asked.
                    index < answers.count ? answers[index] : nil,
                    hasCatalog: !withoutCatalog.contains(node.region)
                )
            }
            return [
                "name": .string(region.name),
                "port": .integer(self.ports.regions[Int(region.id.rank)]),
                "outage": self.plan.endpoint(of: Int(region.id.rank)).outage.map {
                    .string($0)
                } ?? .null,
                "nodes": .array(nodes),
                "unled": .array(copies.unled(in: region.name).map { .integer($0) }),
                "tables": .array(
                    self.changes.census.tableNames(in: region.name).map { .string($0) }
                ),
            ]
        }
        let (now, told) = (self.loop.now, LeaderlessGroups.told(of: leaderless))
        let strong = StrongTable.all(in: regions)
        let cuts = self.hosts?.cuts(among: self.nodes, answers) ?? []
        return [
            "cluster": .string(self.options.cluster),
            "phase": .string(
                ClusterWord.text(
                    phase: self.phase.rawValue,
                    regions: regions,
                    gateway: gateway,
                    isImpaired: !told.isEmpty || !cuts.isEmpty
                        || strong.contains(where: \.isRefusing),
                    dax: dax
                )
            ),
            "topology": .string(self.topology.path), "hosts": self.hosts?.report(self.nodes) ?? [],
            "cuts": .array(cuts), "uptimeMs": .integer((now - self.startedAt) / 1_000_000),
            "gatewayPort": .integer(self.ports.gateway), "scheme": .string(self.scheme),
            "gatewayRuns": .bool(gateway["pid"]?.int != nil),
            "gateway": gateway, "regions": .array(regions), "dax": .array(dax),
            "programs": self.programs.json(
                zip(self.nodes, answers).filter { !$0.0.isGone }.map { ($0.name, $1) }
            ),
            "change": self.desk.json, "route": await route ?? .null,
            "time": .integer(self.topology.tables.time.factor),
            "strong": .array(strong.map(\.json)),
            "stranded": self.stranded(), "leaderless": self.json(told),
            "shortStreams": await streams.shortened,
            "faults": .array(self.scheduler.faults.map { $0.json(now: now) }),
            "events": self.latestEvents(now: now),
        ]
    }

    private func latestEvents(now: UInt64) -> JSONValue {
        .array(
            self.events.suffix(10).map {
                ["agoMs": .integer((now - $0.at) / 1_000_000), "text": .string($0.text)]
            }
        )
    }

    /// What the supervisor knows of a process, and what the node says of itself.
    private func status(of node: NodeProcess, _ answer: JSONValue?, hasCatalog: Bool) -> JSONValue {
        var state = NodeState(phase: node.condition.rawValue, report: answer)
        state.take(node)
        state.hasCatalog = hasCatalog
        // Programs that use the deprecated "fault pause" expect the state "paused".
        let holders = self.plan.faults(keeping: node.index, .stopped)
        let isPaused =
            state.isRunning && state.isFrozen
            && self.scheduler.faults.contains {
                holders.contains($0.id) && $0.request["kind"] == "pause"
            }
        return [
            "name": .string(node.name), "zone": .string(node.node.zone),
            "port": .integer(node.port), "pid": node.pid.map { .integer($0) } ?? .null,
            "standing": .string(self.standing(of: node).rawValue),
            "state": .string(isPaused ? "paused" : state.text), "wiped": .bool(node.isErased),
            "lastExit": node.lastExit.map { .string($0) } ?? .null, "report": answer ?? .null,
            "copies": node.filling?.json ?? .null,
        ]
    }

    /// How the refilling of nodes goes, and what stands in its way.
    func copyStatus() async -> JSONValue {
        let report = await self.lookAtCopies()
        return [
            "nodes": .array(
                self.members.map { node in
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
        .array(groups.map { $0.json(self.renewal(of: $0.region)) })
    }

    /// How the copies stand; who is seen whole is refilled, whatever becomes of the groups later.
    private func lookAtCopies() async -> CopyReport {
        let askedAt = self.loop.now
        let report = await self.copies.look()
        // Several may look at once: what was overtaken tells of the past.
        for node in self.nodes where node.lookedAt <= askedAt {
            node.lookedAt = askedAt
            let filling = report.filling(of: node.name)
            // A process that has ended since spoke of a disk that may be gone.
            guard node.pid != nil, node.startedAt < askedAt, let filling else {
                node.filling = nil
                continue
            }
            if filling.isWhole { node.lacksCopies = false }
            node.filling = node.refill.take(filling)
        }
        return report
    }

    /// Asks now and then, since perhaps nobody else does while these are refilled.
    func watchRefills(of nodes: [Int]) async {
        var pause: UInt64 = 500
        while !self.isStopping,
            nodes.contains(where: { self.nodes[$0].lacksCopies && !self.nodes[$0].isGone })
        {
            await self.loop.sleep(milliseconds: pause)
            // What is lost for good is never whole.
            pause = min(2 * pause, 30_000)
            _ = await self.lookAtCopies()
        }
    }

    /// The faults that keep a node from running.
    private func holders(of node: NodeProcess) -> [String] {
        self.plan.process(of: node.index).map { effect in
            self.plan.faults(keeping: node.index, effect).map { "f\($0)" }
        } ?? []
    }

    func lag() async -> JSONValue {
        await self.changes.look()
        let census = self.changes.census
        let now = self.loop.now
        var report = LagReport(
            backlogs: census.backlogs(now: now),
            silent: Set(self.regionNames.filter { !census.isPresent($0) })
        )
        let answers = await self.askAll("/_atoll/lag")
        for case let answer? in answers { report.addArrivals(answer) }
        report.blindUntil = self.blindness(answers)
        let entries = report.json(now: now)
        return [
            "lag": .array(self.hosts?.addClocks(to: entries, self.nodes) ?? entries),
            "stranded": self.stranded(), "hosts": self.hosts?.report(self.nodes) ?? [],
            "strong": .array(Set(census.strongTables.map(\.name)).sorted().map { .string($0) }),
        ]
    }

    /// By region, until when what its nodes measured may be missing in their answers.
    private func blindness(_ answers: [JSONValue?]) -> [String: UInt64] {
        let earlier = self.options.admission.beginsAnew || self.hosts != nil ? nil : self.startedAt
        var times: [String: UInt64] = [:]
        for (node, answer) in zip(self.nodes, answers) {
            let isSilent = answer == nil && (node.pid != nil || node.isOutOfReach)
            guard let time = isSilent ? self.loop.now : node.endedAt ?? earlier else { continue }
            times[node.region] = max(time, times[node.region] ?? 0)
        }
        return times
    }

    /// What Prometheus is told.
    func scrape() async -> Scrape {
        async let collected: Void = self.usage.collect(withKeys: false)
        let status = await self.status()
        await collected
        return Scrape(
            status: status,
            backlogs: self.changes.census.backlogs(now: self.loop.now),
            totals: self.usage.totals,
            resources: self.regionNames.flatMap { self.usage.resources(in: $0) ?? [] },
            silent: self.usage.silent,
            scale: self.topology.tables.capacity,
            caches: self.caches.latest
        )
    }

    /// What a region that cannot send has, and no other region.
    func stranded() -> JSONValue {
        let now = self.loop.now
        return .array(self.changes.census.stranded(now: now).map { $0.json(now: now) })
    }

    func transactions() async -> JSONValue {
        let answers = await self.askAll("/_atoll/transactions")
        let countedAt = self.loop.now
        await self.changes.look()
        var census = TransactionCensus(
            self.changes.census.backlogs(now: self.loop.now),
            countedAt: countedAt
        )
        for (node, answer) in zip(self.nodes, answers) {
            census.take(node.onOwnClock(answer), of: node.region)
        }
        return census.json
    }

    /// From tables to their global indexes, within each region.
    func indexLag() async -> JSONValue {
        var report = LagReport()
        let answers = await self.askAll("/_atoll/lag")
        report.blindUntil = self.blindness(answers)
        for answer in answers {
            guard let indexes = answer?["indexes"] else { continue }
            report.addArrivals(indexes)
            report.addBacklogs(indexes)
        }
        return ["lag": .array(report.json(now: self.loop.now)), "silent": self.silent(answers)]
    }

    /// The regions of which no node has answered.
    func silent(_ answers: [JSONValue?]) -> JSONValue {
        let silent = self.topology.presentRegions.filter { region in
            region.nodes.allSatisfy {
                Int($0.index) >= answers.count || answers[Int($0.index)] == nil
            }
        }
        return .array(silent.map { .string($0.name) })
    }
}
