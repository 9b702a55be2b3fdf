import EventLoop
import NodeCore
import Primitives
import Service

/// Which of its clients' requests a node takes in when: a ``Lane`` for each kind.
///
/// Two kinds are bounded in how much of them is under way as well. They cost little here, and much
/// at the leaders that they are passed to, where the core's patience would run out on them.
final class ClientLanes {
    /// Long or compressed bodies, before they are read.
    let large: Lane
    let scans: Lane
    private let items: Lane
    private let queries: Lane
    private let batches: Lane
    let largeUnderWay: UnderWay
    let scansUnderWay: UnderWay

    init(_ loop: EventLoop, _ limits: FrontLimits, bytesRead: @escaping () -> UInt64) {
        let large = UnderWay(loop, max: limits.largeBytesMax)
        let scans = UnderWay(loop, max: limits.scansMax)
        self.largeUnderWay = large
        self.scansUnderWay = scans
        self.large = Lane(loop, limits.lanes, bytesRead: bytesRead) { large.hasRoom() }
        self.scans = Lane(loop, limits.lanes, bytesRead: bytesRead) { scans.hasRoom() }
        self.items = Lane(loop, limits.lanes, bytesRead: bytesRead)
        self.queries = Lane(loop, limits.lanes, bytesRead: bytesRead)
        self.batches = Lane(loop, limits.lanes, bytesRead: bytesRead)
    }

    /// Of a request with a short body.
    func lane(of operation: Operation) -> Lane {
        switch operation {
        case .write, .getItem, .statement(.point), .table, .answered: self.items
        case .query, .statement, .stream: self.queries
        case .scan: self.scans
        case .batchGetItem, .batchWriteItem, .transactGetItems, .transactWriteItems: self.batches
        }
    }

    func answered(_ id: RequestID) {
        self.largeUnderWay.remove(id)
        self.scansUnderWay.remove(id)
    }
}

/// Requests that the core has and has not answered, each with a weight.
final class UnderWay {
    private let loop: EventLoop
    private let max: Int
    @exclusivity(unchecked) private var requests: [(id: RequestID, weight: Int, since: UInt64)] = []

    init(_ loop: EventLoop, max: Int) {
        self.loop = loop
        self.max = max
    }

    func hasRoom() -> Bool {
        // A core that is replaced by that of a new incarnation answers nothing any more.
        while let first = self.requests.first, self.loop.now - first.since > NodeLimits.answerMax {
            self.requests.removeFirst()
        }
        return self.requests.reduce(0) { $0 + $1.weight } < self.max
    }

    func add(_ id: RequestID, weight: Int) { self.requests.append((id, weight, self.loop.now)) }

    func remove(_ id: RequestID) {
        guard let place = self.requests.firstIndex(where: { $0.id == id }) else { return }
        self.requests.remove(at: place)
    }
}
