import CommandKit
import Dashboard
import EventLoop
import Glibc
import HTTP
import HTTPClient
import JSON
import Primitives
import Topology

/// Bringing a cluster up.
extension Supervisor {
    func start() async throws(ClusterError) {
        try await self.checkPorts()
        self.loop.acceptsOwnUserOnly = self.locks.isClosedInside && SocketOwner.isTold
        // Of two that start at once, one has this port; the other leaves the data alone.
        do throws(LoopError) {
            self.server = try HTTPServer(self.loop, port: self.ports.control) {
                if let page = self.page($0) { return page }
                if $0.method == .get, $0.path == "/metrics" {
                    return .file(Array(await self.scrape().text.utf8), .text)
                }
                if $0.method == .post, $0.path == ServiceDesk.path {
                    return .service(await self.services.answer($0))
                }
                return .control(await self.answer($0))
            }
        } catch {
            throw ClusterError(error.description, hint: self.portHint([self.ports.control]))
        }
        try await self.attachment?.begin()
        try self.prepareDirectory()
        self.wrongClocks.load()
        try self.options.recording?.prepare()
        try self.writeState()
        try self.gateway.start()
        let arrival = self.options.admission.beginsAnew ? nil : Arrival(in: self.directory)
        for node in self.members where self.hosts == nil {
            try self.startProcess(node, isTogether: arrival != nil)
        }
        self.saveState()
        self.keepDeclaredDax()
        try await self.waitUntilReady()
        try await self.services.dax.resume()
        try await self.dax.waitUntilServing(self.dax.clusters)
        if let arrival {
            try await arrival.complete(in: self)
        } else {
            await self.settings.sendAll(toNodes: Set(self.nodes.indices))
        }
        self.settle()
        await self.routes.begin()
        if arrival?.isReset != true { await self.announce() }
        await self.desk.resume()
        self.phase = .ready
        // Whoever started it in the background waits for this.
        try self.writeState()
        Arrival.forget(in: self.directory)
        let count = Figures.count(self.regionNames.count, "region")
        self.camera.add(.note, "\(count) ready")
        self.camera.run { self.isStopping }
        self.services.run { self.isStopping }
        self.trafficWatch.begin()
        self.caches.run { self.isStopping }
        self.usage.run { self.isStopping }
        self.watchDirectory()
    }

    private var attachment: Attachment? { self.hosts.map { Attachment(fleet: self, hosts: $0) } }

    /// Who has these ports and how to stop that; and how to start on others.
    private func portHint(_ taken: Set<UInt16>) -> String {
        let other = self.options.start.onFreePorts(self.topology, beyond: self.options.portOffset)
        let holder = Neighbours.running.first { other in
            let ports =
                [other.gatewayPort, other.controlPort] + other.regions.map(\.port)
                + other.dax.map(\.port)
            return !taken.isDisjoint(with: ports + other.nodes.map(\.port))
        }
        return holder.map {
            "Cluster \($0.name) uses these ports; stop it: "
                + $0.command("down --cluster \($0.name)") + "; or start beside it: \(other)"
        } ?? "Stop that process; or start on other ports: \(other)"
    }

    /// Reports every port that somebody else has, at once.
    private func checkPorts() async throws(ClusterError) {
        let address = self.options.address
        try self.checkIsHere(address)
        let check = PortCheck(on: self.loop)
        let far = self.topology.hosts(portOffset: self.options.portOffset)
        var taken = await check.taken(self.ports.all(self.topology).filter { far[$0.port] == nil })
        if !address.isLoopback, taken.isEmpty {
            taken = await check.taken(self.ports.endpoints(self.topology), at: address)
        }
        guard !taken.isEmpty else { return }
        let listedMax = 4
        var text = taken.prefix(listedMax).map(\.text).joined(separator: "\n       ")
        if taken.count > listedMax {
            text += "\n       and \(taken.count - listedMax) more ports"
        }
        throw ClusterError(text, hint: self.portHint(Set(taken.map(\.port))))
    }

    private func checkIsHere(_ address: ListenAddress) throws(ClusterError) {
        do throws(LoopError) {
            try self.loop.listen(port: 0, at: address) { $0.abort() }.close()
        } catch {
            throw ClusterError(
                "\(address.text) is not an address of this machine",
                hint: "\"ip -brief address\" lists them; 0.0.0.0 stands for all."
            )
        }
    }

    /// All nodes have served: from now on one without data has lost them.
    private func settle() {
        for region in Set(self.nodes.filter { $0.condition == .ready }.map(\.region)) {
            self.charter.settle(region)
        }
        do throws(FileError) {
            try self.saveCharter()
        } catch {
            self.say(self.style.yellow("warning: ") + error.description)
        }
    }

    /// Starts a node's process.
    ///
    /// Without its former data it must not found its region again, so only a node of one that has
    /// never served is started with `--bootstrap`, and one that joins, the first time.
    func startProcess(_ node: NodeProcess, isTogether: Bool = false) throws(ClusterError) {
        // It would be a process that nobody ends.
        guard !self.isStopping else { throw ClusterError("the cluster is stopping", hint: "") }
        try self.prepareFiles(of: node)
        let chosen = self.programs.program(of: node.name)
        let program = try self.programs.file(toStart: chosen)
        do throws(LoopError) {
            let log = try Files.openLog(self.directory.nodeLog(node.name))
            defer { close(log) }
            node.logStart = Files.size(self.directory.nodeLog(node.name))
            var arguments = [
                "node", "--topology", self.directory.topologyFile, "--node", node.name, "--data",
                self.directory.dataDirectory(node.name), "--cluster", self.charter.cluster,
                "--charter", self.directory.charterFile, "--port-offset",
                "\(self.options.portOffset)", "--die-with-parent",
                "--functions", self.directory.functions,
            ]
            arguments += ["--last-start", "\(self.starts.last(of: node.name))"]
            if let delay = self.options.replication { arguments += ["--replication", delay.text] }
            if !self.charter.isSettled(node.region) || node.isNew {
                arguments.append("--bootstrap")
            }
            if chosen.formats.newest >= Formats.capacityAndTraces {
                arguments += self.options.traces?.nodeWords ?? []
            }
            // Upgrades reject a binary that does not know this option.
            if self.options.isImmediate { arguments.append("--immediate") }
            if isTogether { arguments.append("--together") }
            if chosen.formats.newest >= Formats.backups {
                arguments += ["--vault", self.directory.vault]
            }
            if let time = self.options.time, chosen.formats.newest >= Formats.longRules {
                arguments += ["--time", time.text]
            }
            node.revision = self.revision
            arguments += self.recordingWords + self.locks.nodeWords
            // Of faults it hears once it answers.
            let clocks = [(node: node, effect: self.plan.baseClock(of: node.index))]
            self.wrongClocks.begin(clocks)
            self.wrongClocks.settle(clocks)
            try node.start(
                ChildProcess.Command(program, arguments, output: log),
                on: self.loop
            ) { self.exitedUnexpectedly($0) }
        } catch {
            throw ClusterError(
                "cannot start \(node.name): \(error.description)",
                hint: ClusterError.hint(for: -error.code)
            )
        }
    }

    private func exitedUnexpectedly(_ node: NodeProcess) {
        guard !self.isStopping else { return }
        // Of damage it has said all in one line.
        let reason =
            node.isDamaged
            ? self.ending(of: node)
            : "\(node.lastExit ?? "?")" + self.tail(self.directory.nodeLog(node.name))
        // What becomes of one that joins or leaves is up to its change.
        let fate = self.standing(of: node) == .member ? "\n  it stays down; \(node.wayBack)" : ""
        self.note(self.style.red("\(node.name) ended: ") + reason + fate, .node)
        self.saveState()
    }

    /// How a process ended, and what it said last if it ended by itself: `exit status 1: IO error`.
    func ending(of node: NodeProcess) -> String {
        guard node.agent == nil else { return node.lastExit ?? node.agent?.trouble ?? "?" }
        let log = self.directory.nodeLog(node.name)
        let said = Files.lastLine(log, after: node.logStart)
        let reason = said.map { $0.hasPrefix("atoll: ") ? String($0.dropFirst(7)) : $0 }
        guard let how = node.lastExit else { return reason ?? "?" }
        guard !how.hasPrefix("killed"), let reason else { return how }
        return "\(how): \(reason)"
    }

    /// The last lines of a log, indented, each on a line of its own.
    func tail(_ path: String) -> String {
        let text = String(decoding: Files.tail(path, limit: 4096), as: UTF8.self)
        let lines = text.split(separator: "\n").suffix(8)
        return lines.isEmpty ? "" : "\n  " + lines.joined(separator: "\n  ")
    }

    /// Whether a node's disk has refused writes for as long as a hiccup may take.
    private func isStalled(_ node: NodeProcess) -> Bool {
        node.stall != nil && self.loop.now - node.startedAt > 5_000_000_000
    }

    /// The nodes that a start waits for: none that joins or leaves.
    private var settled: [NodeProcess] { self.nodes.filter { self.standing(of: $0) == .member } }

    /// A region goes on without nodes whose data are damaged, as long as it has a majority.
    private func checkDead() async throws(ClusterError) {
        if let dead = self.settled.first(where: { $0.condition == .dead && !$0.isDamaged }) {
            throw ClusterError(
                "\(dead.name) exited during startup: \(self.ending(of: dead))",
                hint: "Its log: \(self.directory.nodeLog(dead.name))"
            )
        }
        for region in self.regionNames {
            let members = self.settled.filter { $0.region == region }
            guard members.contains(where: \.isDamaged),
                2 * members.count(where: self.isUseless) >= members.count
            else { continue }
            // The others may be about to say the same.
            await self.loop.sleep(milliseconds: 500)
            throw self.unusable(region, members.filter(self.isUseless), of: members.count)
        }
    }

    /// Its data are damaged or gone.
    private func isUseless(_ node: NodeProcess) -> Bool {
        node.isDamaged || !self.directory.holdsData(of: node.name)
    }

    private func unusable(_ region: String, _ nodes: [NodeProcess], of count: Int) -> ClusterError {
        let reasons = nodes.map { node in
            "\n  \(node.name): " + (node.isDamaged ? self.ending(of: node) : "its data is missing")
        }.joined()
        let anew = self.options.start.line(
            without: StartCommand.aboutData,
            adding: [("--fresh-region", region)]
        )
        let fromOthers =
            self.regionNames.count > 1
            ? "\n  Or discard this region's data and rebuild it from the others: \(anew)" : ""
        let fromCopy =
            nodes.contains { self.starts.isBehind($0.name) }
            ? "If all disks of the cluster were restored from one copy, made while it was stopped: "
                + "rm \(StartCommand.quoted(self.directory.starts))"
            : "Restore these nodes from a copy of \(self.directory.nodesDirectory)"
        return ClusterError(
            "\(region) cannot serve: the data of \(nodes.count) of its \(count) nodes is corrupt "
                + "or missing" + reasons,
            hint: fromCopy + fromOthers
        )
    }

    private func waitUntilReady() async throws(ClusterError) {
        if let attachment = self.attachment {
            try await attachment.complete()
            let deadline = self.loop.now + self.options.readyMilliseconds * 1_000_000
            return try await self.waitUntilGatewayServes(deadline, without: [])
        }
        let deadline = self.loop.now + self.options.readyMilliseconds * 1_000_000
        while true {
            await self.refreshReadiness()
            if self.isStopping { throw ClusterError("interrupted", hint: "") }
            try await self.checkDead()
            guard self.gateway.condition != .dead else {
                throw ClusterError(
                    "the gateway exited during startup: \(self.gateway.lastEnd?.how ?? "?")"
                        + self.tail(self.directory.gatewayLog),
                    hint: "Its log: \(self.directory.gatewayLog)"
                )
            }
            let waiting = await self.stillStarting(self.settled)
            if waiting.isEmpty { break }
            if let stalled = waiting.first(where: { self.isStalled($0) }) {
                throw ClusterError(
                    "\(stalled.name) cannot write: \(stalled.stall ?? "?")",
                    hint: "Free disk space or fix the error above, then start again."
                )
            }
            guard self.loop.now < deadline else {
                let names = waiting.map(\.name).joined(separator: ", ")
                throw ClusterError(
                    "not ready after \(self.options.readyMilliseconds / 1000) s: \(names)"
                        + self.tail(self.directory.nodeLog(waiting[0].name)),
                    hint: "Their logs: \(self.directory.path)/nodes/*/node.log"
                )
            }
            await self.loop.sleep(milliseconds: self.nodes.count == 1 ? 4 : 20)
        }
        let dead = Set(
            self.settled.filter { $0.condition != .ready && !$0.isDamaged }.map(\.region)
        )
        let lost = await self.copies.lost()
        guard dead.count < self.regionNames.count else {
            throw ClusterError(
                "too many disks are lost: no region has a quorum\n  "
                    + lost.map(\.text).joined(separator: "\n  "),
                hint: "Start a separate cluster with --cluster NAME, or restore the missing node "
                    + "directories in \(self.directory.nodesDirectory)"
            )
        }
        try await self.waitUntilGatewayServes(deadline, without: dead)
        self.tell(lost, dead: dead)
    }

    /// The commands that begin a region anew.
    func renewal(of region: String) -> String {
        let start = self.options.start.line(
            without: StartCommand.aboutData,
            // Nodes on other hosts begin anew only all together.
            adding: [self.hosts == nil ? ("--fresh-region", region) : ("--fresh", "")]
        )
        return "atoll down\(ClusterDirectory.choice(of: self.options.cluster)); \(start)"
    }

    /// What will never serve again although the cluster does, and the way out.
    private func tell(_ lost: [LeaderlessGroups], dead: Set<String>) {
        for groups in lost { self.note(self.style.red("lost: ") + groups.text) }
        for region in self.regionNames {
            if dead.contains(region) {
                self.say(
                    "  \(region) is unavailable; other regions keep the writes that had replicated"
                )
            }
            guard let groups = lost.first(where: { $0.region == region }) else { continue }
            self.say("  " + groups.wayOut(self.renewal(of: region)))
        }
    }

    /// Asks every node that is still starting whether it serves by now.
    func refreshReadiness() async {
        let starting = self.nodes.filter { $0.condition == .starting && $0.answers }
        let answers = await self.http.gather(starting.map { .status(of: $0.port) })
        for (node, answer) in zip(starting, answers) {
            guard case .success(let answer) = answer, node.condition == .starting else { continue }
            node.stall = NodeState.stall(answer.json)
            guard answer.json?["ready"]?.bool == true, node.stall == nil else { continue }
            node.condition = .ready
            node.isEmpty = false
            self.starts.note([node.name])
        }
    }

    private func waitUntilGatewayServes(
        _ deadline: UInt64,
        without dead: Set<String>
    ) async throws(ClusterError) {
        // Their neighbours are not heard by all.
        let absent = self.members.filter {
            $0.condition != .ready && $0.agent != nil || $0.isDamaged
                || self.standing(of: $0) != .member
        }
        while true {
            let answer = await self.http.send(.status(of: self.ports.gateway))
            if case .success(let answer) = answer, let regions = answer.json?["regions"]?.array {
                let served = regions.filter { !dead.contains($0["region"]?.string ?? "") }
                let isReached = served.flatMap { $0.list("nodes") }.allSatisfy { node in
                    let health = node["health"]?.string
                    // How nodes on other hosts hear each other is not up to this start.
                    if self.hosts != nil, health == "partial" { return true }
                    return health == "healthy" || !absent.isEmpty && health == "partial"
                        || absent.contains { $0.name == node["node"]?.string }
                }
                if isReached { return }
            }
            if self.isStopping || self.gateway.condition == .dead || self.loop.now > deadline {
                throw ClusterError(
                    "the gateway cannot reach every node" + self.tail(self.directory.gatewayLog),
                    hint: "Its log: \(self.directory.gatewayLog)"
                )
            }
            await self.loop.sleep(milliseconds: 10)
        }
    }
}
