import ControlAPI
import Placement
import Topology

/// Tracks a region's actual and expected replica moves since a change began.
struct RingAccount {
    let region: String
    private let first: RingReport
    private(set) var last: RingReport
    /// The hash ring before the change.
    private let ring: HashRing
    private(set) var expected: RingChange
    /// Bytes received, by process ID, because each process counts from its own start.
    private var received: [Int32: UInt64] = [:]

    /// Starts tracking; `report` must include the groups, and `charter` must predate the change.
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

    /// Computes the expected moves for the nodes that remain in this charter.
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

    /// The bytes copied to new replicas; this is a lower bound if a process was killed.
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
