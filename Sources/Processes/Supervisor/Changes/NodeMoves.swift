import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import Placement
import Primitives
import Topology

/// Takes the nodes that join or leave a region to the end of their way.
///
/// Replicas are moved by the region's catalog. This only starts and ends processes when it is time,
/// and enters that in the charter.
@MainLoop final class NodeMoves {
    private let editor: MembershipEditor
    private var processes: Processes { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    private let newcomers: Newcomers
    private let standstill: Standstill
    /// By id, when no group was first seen to count on a node.
    private var drainedAt: [Int: UInt64] = [:]
    /// By region, since when only the leaders are not where they should be.
    private var restsSince: [String: UInt64] = [:]
    /// And since when not all of its nodes hear each other.
    private var cutSince: [String: UInt64] = [:]

    /// A node that is cut off never learns that it may stop.
    private static let stopPatience: Nanoseconds = .seconds(5)
    /// Leaders return to a node that has been up for five seconds.
    private static let leaderPatience: Nanoseconds = .seconds(30)
    /// A node that is not heard for longer is cut off, and no leader will return to it.
    private static let stallPatience: Nanoseconds = .seconds(3)

    init(of editor: MembershipEditor, _ newcomers: Newcomers, _ standstill: Standstill) {
        self.editor = editor
        self.newcomers = newcomers
        self.standstill = standstill
    }

    /// `report` was asked for while the charter had `version`.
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
            // Without a leader of the catalog nobody is let in, which is not the newcomer's fault.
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
        // Until the new ones are there, the old ones are the way back.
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
            // What it has not answered by then, it never will.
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
        // One that hangs does not answer here; one that is cut off does, and not to the others.
        let silent = nodes.filter { report.answers[$0.index] == nil || awaited.contains($0.name) }
        // A newcomer is started again, or given up, without anybody's help.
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
