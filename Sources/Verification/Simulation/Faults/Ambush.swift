import Catalog
import NodeCore
import Primitives
import Raft

/// Strikes nodes at the moments that matter, which faults at drawn times seldom meet.
///
/// A vote, the last chunk of a snapshot or a transaction's decision takes a microsecond of a run
/// that takes minutes. An ambush reads what nodes of its regions send, and now and then strikes the
/// sender of such a message: it dies with all of that turn on its disk and the rest of it unsaid,
/// or it falls silent for long enough to lose its leases, and then says it all.
final class Ambush {
    /// By region: how many faults have it lie in wait there.
    var watches: [Int]
    private let regionOfNode: [Int]
    /// Nodes that are about to die, and say nothing any more.
    private var doomed: [Int] = []
    private var random: SplitMix64
    private var strikes = 0
    /// Lets a fault begin at once.
    private let strike: (Fault, _ lasts: Nanoseconds) -> Void

    private static let strikesMax = 500

    init(_ world: World, strike: @escaping (Fault, _ lasts: Nanoseconds) -> Void) {
        self.watches = world.plan.regions.map { _ in 0 }
        self.regionOfNode = world.regionOfNode
        self.random = SplitMix64(seed: world.turnRandom.next())
        self.strike = strike
    }

    /// A node sends a message; returns whether it leaves.
    func passes(_ message: NodeCore.Message, from node: Int) -> Bool {
        guard !self.doomed.contains(node) else { return false }
        guard self.watches[self.regionOfNode[node]] > 0, self.strikes < Self.strikesMax,
            let odds = Self.odds(message), self.random.chance(1, outOf: odds)
        else { return true }
        self.strikes += 1
        guard self.random.chance(2, outOf: 3) else {
            let lasts = .milliseconds(300) + self.random.below(.seconds(3))
            self.strike(.silence(node: node, inbound: true, outbound: true), lasts)
            return true
        }
        self.doomed.append(node)
        self.strike(.crash(node: node), .milliseconds(1) + self.random.below(.seconds(1)))
        return self.random.chance(1, outOf: 2)
    }

    func died(_ node: Int) { self.doomed.removeAll { $0 == node } }

    /// One of so many messages of its kind is struck at: the rarer they are, the more of them.
    private static func odds(_ message: NodeCore.Message) -> UInt64? {
        switch message {
        case .join, .welcome, .partitionReady, .partitionLost, .partitionEnded, .survive,
            .raft(_, _, _, .timeoutNow):
            3
        case .snapshotChunk, .snapshotReceived, .globalTable, .globalTableAnswer, .catalogFenced: 8
        case .lineage(.parent(_, _, .handedOver)): 3
        case .lineage: 24
        case .moveReport(_, _, let isDone): isDone ? 6 : 24
        case .raft(_, _, _, .requestVote), .raft(_, _, _, .voteResponse): 24
        case .work(_, _, .transaction), .workDone(_, .transaction): 40
        case .work, .workDone, .replicate, .replicated, .capacity, .quorum: 200
        case .raft, .greeting, .greetingAcknowledged, .operation, .operationAnswer, .ask,
            .catalogFence, .partitionReport, .heat, .probe, .probeAnswer, .probeLoad, .clockReading,
            .trace:
            nil
        }
    }
}
