public import ClusterFiles
public import CommandKit
public import ControlAPI
import EventLoop
public import FaultModel
import Glibc
import HTTPClient
import JSON
import Primitives

/// Keeps the nodes of all DAX clusters running as planned, unless a fault kills or freezes them.
///
/// A crashed DAX node restarts automatically. Unlike a database node, it has no data that the user
/// might want to inspect first.
@MainLoop public final class DaxKeeper {
    /// The settings and callbacks that ``Processes`` provides.
    public struct Surroundings {
        /// The directory for configuration files and logs.
        public let folder: String
        public let isClosedInside: Bool
        /// Returns the binary to start; throws if the cluster's directory was deleted or replaced.
        public let program: () throws(ClusterError) -> String
        public let hold: (DaxPlan.Node) -> ProcessEffect?
        /// Called when a node has been removed from its plan.
        public let left: (DaxPlan.Node) -> Void
        public let note: (String) -> Void
        /// Called when a process may have started or exited.
        public let changed: () -> Void
    }

    /// The clusters, sorted by their region's position in the topology.
    public private(set) var clusters: [DaxCluster] = []
    /// Processes that were removed from their plans, and may not have exited yet.
    private var dismissed: [DaxProcess] = []
    private var isStopping = false
    private let surroundings: Surroundings
    private let loop: EventLoop
    private let http: HTTPClient

    private static let patience: Nanoseconds = .seconds(30)

    init(_ surroundings: Surroundings, on loop: EventLoop) {
        self.surroundings = surroundings
        self.loop = loop
        self.http = HTTPClient(loop, keepsConnections: true)
    }

    public var isEmpty: Bool { self.clusters.isEmpty }
    public var nodes: [DaxProcess] { self.clusters.flatMap(\.nodes) }

    // MARK: Processes

    /// Replaces the clusters of one origin with these.
    public func keep(_ plans: [DaxPlan], from origin: DaxPlan.Origin) {
        let former = self.clusters.filter { $0.plan.origin == origin }
        guard former.count != plans.count || !former.allSatisfy({ plans.contains($0.plan) })
        else { return }
        self.dismissed.removeAll { $0.pid == nil }
        let earlier = self.dismissed.count
        for cluster in former {
            if let plan = plans.first(where: { $0.label == cluster.plan.label }) {
                self.dismissed += cluster.follow(plan)
                continue
            }
            self.dismissed += cluster.nodes
            self.clusters.removeAll { $0 === cluster }
            // A failure to delete only wastes disk space.
            try? Files.remove(self.folder(of: cluster.plan))
        }
        for plan in plans where !former.contains(where: { $0.plan.label == plan.label }) {
            self.clusters.append(DaxCluster(plan))
        }
        self.clusters.sort { ($0.plan.database, $0.plan.label) < ($1.plan.database, $1.plan.label) }
        for process in self.dismissed[earlier...] { self.surroundings.left(process.node) }
        for node in self.dismissed { node.kill() }
        self.settle()
    }

    /// Kills, freezes, resumes and starts processes to match the plans and faults, without waiting.
    public func settle() {
        guard !self.isStopping else { return }
        for cluster in self.clusters {
            for node in cluster.nodes {
                let hold = self.surroundings.hold(node.node)
                if hold == .killed { node.kill() } else { node.setStopped(hold == .stopped) }
                // A removed process may hold the port until it exits.
                guard hold == nil, node.pid == nil, node.restsUntil <= self.loop.now,
                    !self.dismissed.contains(where: \.isEnding)
                else { continue }
                do throws(ClusterError) {
                    try self.start(node, of: cluster)
                } catch {
                    self.fail(node, error.message)
                }
            }
        }
        self.surroundings.changed()
    }

    private func start(_ node: DaxProcess, of cluster: DaxCluster) throws(ClusterError) {
        let program = try self.surroundings.program()
        let file = try self.write(cluster.plan)
        let path = "\(self.folder(of: cluster.plan))/\(node.name).log"
        let logStart = Files.size(path)
        let arguments = ["dax-node", file, "--place", "\(node.node.place)", "--die-with-parent"]
        node.revision = cluster.revision
        do throws(LoopError) {
            let log = try Files.openLog(path)
            defer { close(log) }
            let command = ChildProcess.Command(program, arguments, output: log)
            try node.start(command, on: self.loop) { [unowned self] wasKilled in
                guard !wasKilled else { return self.settle() }
                let how = node.lastExit ?? "?"
                let said = how.hasPrefix("killed") ? nil : Files.lastLine(path, after: logStart)
                let words = said.map { $0.hasPrefix("atoll: ") ? $0.dropFirst(7) : $0[...] }
                self.fail(node, how + (words.map { ": \($0)" } ?? ""))
            }
        } catch {
            throw ClusterError(error)
        }
    }

    private func fail(_ node: DaxProcess, _ reason: String) {
        guard !self.isStopping else { return }
        let pause = node.fail(reason, at: self.loop.now)
        let when = pause == 0 ? "now" : "in \(Figures.duration(pause))"
        self.surroundings.note("\(node.name) exited: \(reason); restarting \(when)")
        self.surroundings.changed()
        // Timers have millisecond resolution, and this one must not fire early.
        self.loop.timer(afterNanoseconds: pause + .milliseconds(2)) { self.settle() }
    }

    /// Returns once all killed processes have exited.
    public func waitForEnds() async {
        while (self.nodes + self.dismissed).contains(where: \.isEnding) {
            await self.loop.sleep(milliseconds: 2)
        }
    }

    public func stop() async {
        self.isStopping = true
        for node in self.nodes { node.kill() }
        await self.waitForEnds()
    }

    // MARK: Files

    private func folder(of plan: DaxPlan) -> String { self.surroundings.folder + "/" + plan.label }

    /// Writes a cluster's configuration file, and returns its path.
    private func write(_ plan: DaxPlan) throws(ClusterError) -> String {
        let lists = self.folder(of: plan) + "/attribute-lists"
        let isClosed = self.surroundings.isClosedInside
        let bytes = plan.configuration(lists: lists, isClosedInside: isClosed).serialized()
        let path = self.folder(of: plan) + "/configuration.json"
        do throws(FileError) {
            try Files.createDirectory(self.folder(of: plan))
            if (try? Files.read(path)) != bytes { try Files.write(bytes, to: path) }
        } catch {
            throw ClusterError(error)
        }
        return path
    }

    /// Reloads the processes whose plan has changed; the next call retries those that fail.
    public func brief() async {
        for cluster in self.clusters {
            let revision = cluster.revision
            let behind = cluster.nodes.filter { $0.answers && $0.revision < revision }
            guard !behind.isEmpty, (try? self.surroundings.program()) != nil,
                (try? self.write(cluster.plan)) != nil
            else { continue }
            let results = await self.http.gather(
                behind.map { DaxNodeAPI.reload.request(port: $0.port) }
            )
            for (node, result) in zip(behind, results) where result.okJSON != nil {
                node.revision = max(node.revision, revision)
            }
        }
    }

    /// Retries failed starts and reloads; called once a second.
    public func catchUp() {
        guard !self.isEmpty else { return }
        self.settle()
        MainLoop.start { await self.brief() }
    }

    // MARK: Polling

    /// Polls the nodes of these clusters for their status.
    public func look(at clusters: [DaxCluster]) async {
        let nodes = clusters.flatMap(\.nodes).filter(\.answers)
        let (route, pids) = (DaxNodeAPI.status, nodes.map(\.pid))
        let requests = nodes.map { route.request(port: $0.port, timeoutMilliseconds: 1_000) }
        for (index, result) in await self.http.gather(requests).enumerated() {
            nodes[index].hear(route.response(result), of: pids[index])
        }
    }

    /// Polls all clusters, and returns their status.
    public func status() async -> [DaxClusterStatus] {
        await self.look(at: self.clusters)
        return self.clusters.map(\.status)
    }

    /// Waits until every node of these clusters follows its primary, except nodes under a fault.
    public func waitUntilServing(_ clusters: [DaxCluster]) async throws(ClusterError) {
        let deadline = self.loop.now + Self.patience
        let known = clusters.flatMap(\.nodes).map { (node: $0, failures: $0.failures) }
        let hint = "Logs: \(self.surroundings.folder)/*/*.log"
        while true {
            await self.brief()
            await self.look(at: clusters)
            let waiting = self.clusters.filter { one in clusters.contains { $0 === one } }
                .flatMap { cluster in cluster.nodes.filter { !cluster.serves($0) } }
                .filter { self.surroundings.hold($0.node) == nil }
            guard !waiting.isEmpty else { return }
            guard !self.isStopping else { throw ClusterError("the cluster is stopping", hint: "") }
            // One exit may be an external kill; two indicate a startup failure.
            if let node = known.first(where: { $0.node.failures > $0.failures + 1 })?.node {
                let reason = node.lastExit ?? "?"
                throw ClusterError("\(node.name) exited during startup: \(reason)", hint: hint)
            }
            guard self.loop.now < deadline else {
                let names = waiting.map(\.name).joined(separator: ", ")
                throw ClusterError(
                    "timed out waiting for \(names) to follow a DAX primary",
                    hint: hint
                )
            }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    /// Describes what still differs from the plans, for `atoll heal --all`.
    public func leftovers() async -> [String] {
        let stopped = self.nodes.compactMap { node -> String? in
            guard let pid = node.pid, ProcessTable.isStopped(pid) else { return nil }
            return "\(node.name) is stopped; to resume it: kill -CONT \(pid)"
        }
        guard stopped.isEmpty, !self.isEmpty else { return stopped }
        for node in self.nodes { node.wake() }
        self.settle()
        do throws(ClusterError) {
            try await self.waitUntilServing(self.clusters)
            return []
        } catch {
            return [error.message]
        }
    }
}
