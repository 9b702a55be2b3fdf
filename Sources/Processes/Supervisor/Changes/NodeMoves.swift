import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import Placement
import Primitives
import Topology

/// Drives the nodes that join or leave a region to completion.
///
/// The region's catalog moves the replicas. This type only starts and stops processes at the right
/// time, and records that in the charter.
@MainLoop final class NodeMoves {
    private let editor: MembershipEditor
    private var processes: Processes { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    private let newcomers: Newcomers
    private let standstill: Standstill
    /// When each node was first seen to be drained, by node ID.
    private var drainedAt: [Int: UInt64] = [:]
    /// Since when each region has had only its leaders left to rebalance.
    private var restsSince: [String: UInt64] = [:]
    /// Since when some nodes of each region have been unable to reach each other.
    private var cutSince: [String: UInt64] = [:]

    /// How long to wait for a drained node's `mayStop`, which an isolated node never reports.
    private static let stopPatience: Nanoseconds = .seconds(5)
    /// The timeout for rebalancing leaders, which return to a node after five seconds of uptime.
    private static let leaderPatience: Nanoseconds = .seconds(30)
    /// How long a node may be unreachable before the change stops waiting for leaders to return.
    private static let stallPatience: Nanoseconds = .seconds(3)

    init(of editor: MembershipEditor, _ newcomers: Newcomers, _ standstill: Standstill) {
        self.editor = editor
        self.newcomers = newcomers
        self.standstill = standstill
    }

    /// Runs one pass for a region; `version` is the charter's version when `report` was requested.
    func step(
        _ account: RingAccount,
        _ report: RingReport,
        version: UInt64,
        into round: inout ChangeRound
    ) async throws(ClusterError) {
        let region = account.region
        let nodes = self.processes.members.filter { $0.region == region }
        let joining = nodes.filter { self.cluster.standing(of: $0) == .joining }
        let leaving = nodes.filter { self.cluster.standing(of: $0) == .leaving }
        let isCurrent = report.hasAdopted(version) && version == self.cluster.charter.version
        var settled: [String] = []
        for node in joining {
            let phase = report.member(node.index)?.phase
            // No node can join without a catalog leader, so that wait does not count against it.
            let isHeard =
                report.answers[node.index] != nil && (phase != "joining" || !report.hasLeader)
            if let reason = await self.newcomers.keep(node, isHeard: isHeard) {
                try await self.editor.amendCharter { $0.abandon(node.name) }
                round.failures.append("\(node.name) failed to join: \(reason)")
                round.progress.append("\(region): rolling back")
                return
            }
            if isCurrent, report.isAtRest, phase == "settled", node.condition == .ready {
                settled.append(node.name)
            }
        }
        if !settled.isEmpty, settled.count == joining.count {
            try await self.editor.amendCharter { charter in
                guard charter.version == version else { return }
                for name in settled { charter.set(name, .member) }
            }
        }
        // Leaving nodes stay until the new ones have joined, so that a rollback is possible.
        if joining.isEmpty, isCurrent,
            let node = leaving.first(where: { self.mayStop($0, report) })
        {
            try await self.dismiss(node, version: version)
        }
        let isMoving = !joining.isEmpty || !leaving.isEmpty || !isCurrent || !report.isAtRest
        if isMoving {
            (self.restsSince[region], self.cutSince[region]) = (nil, nil)
            self.tell(account, report, into: &round)
        } else if self.awaitsLeaders(of: region, nodes, report) {
            round.progress.append("\(region): all replicas are in place; rebalancing leaders")
        }
    }

    private func mayStop(_ node: NodeProcess, _ report: RingReport) -> Bool {
        let now = self.cluster.loop.now
        let isDrained = report.member(node.index)?.phase == "drained"
        self.drainedAt[node.index] = isDrained ? self.drainedAt[node.index] ?? now : nil
        guard let since = self.drainedAt[node.index] else { return false }
        return !node.answers || report.answers[node.index]?.mayStop == true
            || now - since > Self.stopPatience
    }

    private func dismiss(_ node: NodeProcess, version: UInt64) async throws(ClusterError) {
        let name = node.name
        if node.answers {
            // A request that is still in flight after the drain would never complete.
            _ = await GatewayDrain(node: name, processes: self.processes).begin(
                forMilliseconds: 10_000
            )
        }
        try await self.editor.dismiss([node]) { if $0.version == version { $0.set(name, .gone) } }
        if node.isGone { self.cluster.note("\(name) has left the cluster", .node) }
    }

    private func awaitsLeaders(of region: String, _ nodes: [NodeProcess], _ report: RingReport)
        -> Bool
    {
        let now = self.cluster.loop.now
        self.restsSince[region] = report.misled == 0 ? nil : self.restsSince[region] ?? now
        self.cutSince[region] = report.isConnected ? nil : self.cutSince[region] ?? now
        guard let since = self.restsSince[region], nodes.allSatisfy(\.answers) else { return false }
        let isCut = now - (self.cutSince[region] ?? now) > Self.stallPatience
        return !isCut && now - since < Self.leaderPatience
    }

    private func tell(_ account: RingAccount, _ report: RingReport, into round: inout ChangeRound) {
        let region = account.region
        let all = max(account.moved + report.movesLeft, account.expected.moves)
        round.progress.append(
            "\(region): \(account.moved) of \(all) replicas moved, \(Figures.bytes(account.bytes))"
        )
        let nodes = self.processes.members.filter { $0.region == region }
        let awaited = report.awaited
        // A hung node does not respond here; an isolated one does, but not to its peers.
        let silent = nodes.filter { report.answers[$0.index] == nil || awaited.contains($0.name) }
        // `Newcomers` restarts or abandons a joining node without the user's help.
        let absent = silent.filter { self.cluster.standing(of: $0) != .joining }
        if !report.hasLeader, !absent.isEmpty {
            round.obstacles.append(
                "a catalog leader in \(region); bring back "
                    + NameList.text(absent.map(\.name), max: 4) + ": atoll heal --all"
            )
        }
        for node in absent
        where awaited.contains(node.name) && self.cluster.standing(of: node) == .member {
            round.obstacles.append(
                "\(node.name), which does not respond; bring it back: atoll heal --all; or "
                    + "replace it: atoll node replace \(node.name)"
            )
        }
        let figures: [UInt64] = [UInt64(account.moved), account.bytes]
        guard self.standstill.hasLasted("nodes of \(region)", at: figures) else { return }
        if absent.isEmpty, let newcomer = silent.first?.name {
            round.obstacles.append(
                "\(newcomer), which is new and does not respond; it will be removed after "
                    + "\(Figures.duration(Newcomers.patience)); to remove it now: atoll node "
                    + "remove \(newcomer)"
            )
        } else {
            round.obstacles.append(Self.text(ofStandstillIn: region, silent: absent.map(\.name)))
        }
    }

    private static func text(ofStandstillIn region: String, silent: [String]) -> String {
        var text = "\(region), where nothing has moved for \(Figures.duration(Standstill.patience))"
        if !silent.isEmpty { text += "; no response from \(NameList.text(silent, max: 4))" }
        text += ". A partition cannot move without a majority of its replicas (see: atoll status); "
        return text + "bring its nodes back: atoll heal --all; or delete its table"
    }
}
