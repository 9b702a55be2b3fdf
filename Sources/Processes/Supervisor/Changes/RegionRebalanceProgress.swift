import ControlAPI
import Placement
import Primitives
import Topology

/// Tracks a region's actual and expected replica moves since a change began.
struct RegionRebalanceProgress {
    let region: String
    private let initialReport: HashRingReport
    private(set) var latestReport: HashRingReport
    /// The hash ring before the change.
    let ring: HashRing
    /// The members of the ring after the change.
    private(set) var targetMembers: [RingMember] = []
    private(set) var expected: RingChangeImpact
    private var replicasPerPartition: Int?
    /// Bytes received, by process ID, because each process counts from its own start.
    private var received: [Int32: UInt64] = [:]

    /// Starts tracking; `report` must include the groups, and the membership must predate the
    /// change.
    init(_ region: String, _ report: HashRingReport, _ membership: ClusterMembership) {
        self.region = region
        self.initialReport = report
        self.latestReport = report
        self.ring = HashRing(membership.ringMembers(of: region, in: [.member, .leaving]))
        self.expected = RingChangeImpact(
            report.groups,
            from: self.ring,
            to: self.ring,
            replicationFactor: membership.replicationFactor
        )
    }

    /// Computes the expected moves for the nodes that remain in this membership.
    mutating func setTargetMembership(_ membership: ClusterMembership) {
        let members = membership.ringMembers(of: self.region, in: [.joining, .member])
        guard !members.isEmpty else { return }
        self.targetMembers = members
        self.replicasPerPartition = membership.replicaCount(in: self.region)
        self.expected = RingChangeImpact(
            self.initialReport.groups,
            from: self.ring,
            to: HashRing(members),
            replicationFactor: membership.replicationFactor
        )
    }

    mutating func update(with report: HashRingReport) {
        guard report.hasResponse else { return }
        self.latestReport = report
        self.received.merge(Self.bytesReceived(in: report)) { $1 }
    }

    private static func bytesReceived(in report: HashRingReport) -> [Int32: UInt64] {
        Dictionary(report.responses.values.map { ($0.pid, $0.bytesReceived) }) { $1 }
    }

    var moved: Int { max(0, self.latestReport.movesDone - self.initialReport.movesDone) }

    /// The bytes copied to new replicas; this is a lower bound if a process was killed.
    var bytes: UInt64 {
        let before = Self.bytesReceived(in: self.initialReport)
        return self.received.reduce(0) { $0 + $1.value - min($1.value, before[$1.key] ?? 0) }
    }

    /// The ring positions of the partitions that existed when the change began.
    var initialTokens: Set<HashToken> { Set(self.initialReport.groups.map(\.token)) }

    func initialReplicaCount(of node: Int) -> Int? {
        self.initialReport.member(withID: node)?.replicas
    }

    var moves: TopologyChangeStatus.ReplicaMoveCounts {
        TopologyChangeStatus.ReplicaMoveCounts {
            ($0.region, $0.replicas) = (self.region, self.expected.replicas)
            $0.replicasPerPartition = self.replicasPerPartition
            ($0.byRing, $0.ideal) = (self.expected.moves, self.expected.ideal)
            ($0.moved, $0.left, $0.bytes) = (self.moved, self.latestReport.movesLeft, self.bytes)
            $0.undone = max(0, self.latestReport.movesUndone - self.initialReport.movesUndone)
        }
    }
}
