import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import Telemetry

/// Warns of a restarted node whose replicas stay behind their leaders.
///
/// A leader never resends entries that a follower has acknowledged, so a node that starts from an
/// old copy of its folder cannot catch up. Each process is polled only until it is seen to advance.
@MainLoop final class StalledReplicaMonitor {
    private struct Observation {
        let startedAt: UInt64
        /// The positions of the replicas that have been behind and unchanged in every poll.
        var stalled: [UInt64: UInt64]?
        var polls = 0
    }

    private static let pollMilliseconds: UInt64 = 5_000
    private static let pollsBeforeWarning = 4

    private let telemetry: Telemetry
    private var observations: [Int: Observation] = [:]
    private var cluster: ClusterContext { self.telemetry.cluster }

    init(_ telemetry: Telemetry) { self.telemetry = telemetry }

    /// Polls until the cluster stops.
    func run() async {
        while !self.cluster.isStopping {
            await self.cluster.loop.sleep(milliseconds: Self.pollMilliseconds)
            if !self.cluster.isStopping { await self.poll() }
        }
    }

    private func poll() async {
        let processes = self.telemetry.processes
        for node in processes.members
        where self.observations[node.index]?.startedAt != node.startedAt {
            self.observations[node.index] = Observation(startedAt: node.startedAt)
        }
        let due = processes.members.filter {
            $0.shouldRespond && self.observations[$0.index]?.stalled?.isEmpty != true
        }
        guard !due.isEmpty else { return }
        let reports = await processes.pollNodes(NodeAPI.status).compactMap { $0 }
        let health = await self.telemetry.replicas.fetchReport()
        for node in due {
            // A replica also stands still while it is cut off or receives a snapshot.
            guard let report = reports.first(where: { $0.node == node.name }), report.ready,
                report.diskError == nil, health.rebuildProgress(of: node.name)?.refilling == 0,
                let behind = Self.laggingReplicas(of: report, among: reports)
            else {
                self.observations[node.index] = nil
                continue
            }
            self.record(behind, of: node)
        }
    }

    private func record(_ behind: [UInt64: UInt64], of node: NodeProcess) {
        guard var observation = self.observations[node.index] else { return }
        let stalled = (observation.stalled ?? behind).filter { behind[$0.key] == $0.value }
        observation.polls += 1
        let isFinal = observation.polls >= Self.pollsBeforeWarning
        observation.stalled = isFinal ? [:] : stalled
        self.observations[node.index] = observation
        guard isFinal, !stalled.isEmpty else { return }
        self.cluster.logEvent(
            "warning: \(node.name) is not catching up in "
                + "\(DisplayFormat.pluralize(stalled.count, "replica")); if its folder was "
                + "restored from a copy, rebuild it: atoll fault restart \(node.name) --wipe"
        )
    }

    /// Returns the positions of the replicas that are behind, by Raft group; zero is the catalog.
    ///
    /// - Returns: nil if a leader is disconnected or did not report.
    private static func laggingReplicas(of node: NodeAPI.Status, among reports: [NodeAPI.Status])
        -> [UInt64: UInt64]?
    {
        let partitions = node.tables.flatMap(\.partitions).filter { $0.role == "follower" }
        let leaders: [String?] = partitions.map(\.leader) + [node.catalog.leader]
        var behind: [UInt64: UInt64] = [:]
        for case let name? in Set(leaders) where name != node.node {
            guard let leader = reports.first(where: { $0.node == name }),
                node.peers.contains(where: { $0.node == name && $0.connected })
            else { return nil }
            if node.catalog.leader == name, node.catalog.version < leader.catalog.version {
                behind[0] = node.catalog.version
            }
            var commits: [UInt64: UInt64] = [:]
            for led in leader.tables.flatMap(\.partitions) where led.role == "leader" {
                commits[led.id] = led.commit
            }
            for own in partitions where own.commit < (commits[own.id] ?? 0) {
                behind[own.id] = own.commit
            }
        }
        return behind
    }
}
