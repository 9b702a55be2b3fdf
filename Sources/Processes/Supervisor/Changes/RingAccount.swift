import ControlAPI
import Placement
import Topology

/// What has moved in a region since a change began, beside what had to.
struct RingAccount {
    let region: String
    private let first: RingReport
    private(set) var last: RingReport
    /// The ring that the replicas lay by when it began.
    private let ring: HashRing
    private(set) var expected: RingChange
    /// By process, since each counts from its own start.
    private var received: [Int32: UInt64] = [:]

    /// `report` has the groups, and `charter` is that of before the change.
    init(_ region: String, _ report: RingReport, _ charter: Charter) {
        self.region = region
        self.first = report
        self.last = report
        self.ring = HashRing(charter.ringMembers(of: region, [.member, .leaving]))
        self.expected = RingChange(
            report.groups,
            from: self.ring,
            to: self.ring,
            replicationFactor: charter.replicationFactor
        )
    }

    /// The region is to have the nodes that stay in this charter.
    mutating func aim(at charter: Charter) {
        let members = charter.ringMembers(of: self.region, [.joining, .member])
        guard !members.isEmpty else { return }
        self.expected = RingChange(
            self.first.groups,
            from: self.ring,
            to: HashRing(members),
            replicationFactor: charter.replicationFactor
        )
    }

    mutating func take(_ report: RingReport) {
        guard report.isHeard else { return }
        self.last = report
        self.received.merge(Self.received(report)) { $1 }
    }

    private static func received(_ report: RingReport) -> [Int32: UInt64] {
        Dictionary(report.answers.values.map { ($0.pid, $0.bytesReceived) }) { $1 }
    }

    var moved: Int { max(0, self.last.movesDone - self.first.movesDone) }

    /// What filled the new replicas; a process that was killed may have had some more.
    var bytes: UInt64 {
        let before = Self.received(self.first)
        return self.received.reduce(0) { $0 + $1.value - min($1.value, before[$1.key] ?? 0) }
    }

    func replicasBefore(of node: Int) -> Int? { self.first.member(node)?.replicas }

    var moves: ChangeStatus.Moves {
        ChangeStatus.Moves {
            ($0.region, $0.replicas) = (self.region, self.expected.replicas)
            ($0.byRing, $0.ideal) = (self.expected.moves, self.expected.ideal)
            ($0.moved, $0.left, $0.bytes) = (self.moved, self.last.movesLeft, self.bytes)
            $0.undone = max(0, self.last.movesUndone - self.first.movesUndone)
        }
    }
}
