public import CommandKit
import ControlAPI
import EventLoop
import Primitives
import TLS
import Topology

/// Attaches `atoll up --attach` to nodes that agents have started.
///
/// It does not require all nodes, because it is needed most when some are down.
@MainLoop public struct Attachment {
    public let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }
    public let hosts: HostDesk

    /// How long to wait for unresponsive agents once all other nodes serve.
    ///
    /// An agent stays attached to a dead supervisor for five more seconds.
    private static let absentPatience: Nanoseconds = .seconds(8)
    /// How long to wait for running nodes that are not ready, once others serve.
    private static let latePatience: Nanoseconds = .seconds(20)

    /// Contacts the agents; call it before deleting local files, because `--fresh` may fail.
    public func begin() async throws(ClusterError) {
        do throws(TLSError) {
            let hosts = self.cluster.topology.hosts(portOffset: self.cluster.options.portOffset)
            self.cluster.loop.hostBook = try HostsKey.book(of: hosts)
        } catch {
            throw ClusterError(error.message, hint: "")
        }
        self.hosts.begin()
        if self.cluster.options.start.isFresh { try await self.beginAnew() }
    }

    /// Waits until nodes serve, and warns of those that do not.
    public func complete() async throws(ClusterError) {
        try await self.wait { waited in
            let late = self.processes.nodes.filter { $0.condition != .ready }
            guard late.count < self.processes.nodes.count else { return false }
            let isComing = late.contains { $0.agent?.contact == .heard && !$0.isDamaged }
            return late.isEmpty || waited > (isComing ? Self.latePatience : Self.absentPatience)
        }
        await self.hosts.learnKeys()
        let warning = self.cluster.style.yellow("warning: ")
        for line in self.missing { self.cluster.say(warning + line) }
        let file = TopologyFiles.digest(self.cluster.membership.fileText)
        let others = self.processes.nodes.filter {
            $0.agent?.report.map { $0.file != file } ?? false
        }
        guard !others.isEmpty else { return }
        self.cluster.say(
            warning + "the topology file of \(NameList.text(others.map(\.name), max: 4)) differs "
                + "from this one; nodes use their own file, except for link and clock settings"
        )
    }

    /// Kills, erases, resets and starts the nodes, finishing each phase on all before the next.
    private func beginAnew() async throws(ClusterError) {
        try await self.wait { _ in self.hosts.links.allSatisfy { $0.contact == .heard } }
        let all = Array(self.processes.nodes.indices)
        for node in self.processes.nodes { node.sendKill() }
        var troubles = await self.hosts.tell(all)
        for deed in [AgentOrder.Deed.erase, .forget] where troubles.isEmpty {
            troubles = await self.hosts.tell(all, deed)
        }
        guard troubles.isEmpty else {
            throw ClusterError(
                "some data was not deleted: " + NameList.text(troubles, max: 3),
                hint: "When all agents respond, run again: \(self.cluster.options.start.line())"
            )
        }
        // An agent that misses this request starts its node on the next one.
        try? await self.hosts.start(all)
    }

    private func wait(until isDone: (_ waited: Nanoseconds) -> Bool) async throws(ClusterError) {
        let (loop, began) = (self.cluster.loop, self.cluster.loop.now)
        var hasTold = false
        while true {
            await self.processes.refreshReadiness()
            if self.cluster.isStopping { throw ClusterError("interrupted", hint: "") }
            let waited = loop.now - began
            let refusing = self.hosts.links.filter(\.isRefusing)
            if refusing.isEmpty, isDone(waited) { return }
            if !refusing.isEmpty, waited > Self.absentPatience {
                let reasons = refusing.map { self.hosts.sentence($0.node, $0.trouble ?? "") }
                throw ClusterError(
                    Self.lines(reasons),
                    hint: "All hosts must use the same key and topology, and only one \"atoll up "
                        + "--attach\" can run."
                )
            }
            guard waited < .milliseconds(self.cluster.options.readyMilliseconds) else {
                throw ClusterError(
                    "could not attach within \(Figures.seconds(waited)):\n  "
                        + Self.lines(self.missing),
                    hint: "Each node needs an agent on its host: atoll agent --help"
                )
            }
            if !hasTold, waited > .seconds(3), !self.missing.isEmpty {
                hasTold = true
                self.cluster.say("  waiting: " + Self.lines(self.missing, max: 1))
            }
            await loop.sleep(milliseconds: 50)
        }
    }

    /// The reason for each node that is not serving.
    private var missing: [String] {
        let unheard = self.hosts.links.compactMap { link in
            link.trouble.map { self.hosts.sentence(link.node, $0) }
        }
        let late = self.processes.nodes.filter {
            $0.agent?.contact == .heard && $0.condition != .ready
        }
        return unheard
            + late.map { node in
                "\(node.name) is not ready: "
                    + (node.stall ?? node.lastExit
                        ?? "it is still starting")
            }
    }

    private static func lines(_ lines: [String], max: Int = 6) -> String {
        let more = lines.count > max ? " (and \(lines.count - max) more)" : ""
        return lines.prefix(max).joined(separator: "\n  ") + more
    }
}

extension Processes {
    /// Nil unless the nodes run on other hosts.
    public var attachment: Attachment? { self.hosts.map { Attachment(processes: self, hosts: $0) } }
}
