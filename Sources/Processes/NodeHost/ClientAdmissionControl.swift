import DynamoAPI
import EventLoop
import NodeCore
import Primitives

/// Admission control for client requests, with one ``AdmissionQueue`` per kind of request.
///
/// Some kinds also have a limit on requests in flight. They are cheap here but expensive at the
/// leaders to which they are forwarded, where too many would exceed the core's timeout.
final class ClientAdmissionControl {
    /// A lane for long or compressed bodies, before they are decoded.
    struct LargeBodyLane {
        let queue: AdmissionQueue
        let inFlight: InFlightRequestBudget
    }

    /// Writes have their own lane, because they keep it closed while backpressure holds them.
    private let largeWrites: LargeBodyLane
    private let largeOthers: LargeBodyLane
    private let scans: AdmissionQueue
    /// The lane for read statements, any of which may turn out to be a scan.
    private let statements: AdmissionQueue
    private let items: AdmissionQueue
    private let queries: AdmissionQueue
    private let batches: AdmissionQueue
    private let scansInFlight: InFlightRequestBudget
    private let statementsInFlight: InFlightRequestBudget

    init(_ loop: EventLoop, _ limits: NodeServerLimits, bytesRead: @escaping () -> UInt64) {
        func makeLargeBodyLane() -> LargeBodyLane {
            let budget = InFlightRequestBudget(max: limits.largeBytesMax)
            let queue = AdmissionQueue(loop, limits.lanes.withSlowPolling, bytesRead: bytesRead) {
                budget.hasCapacity()
            }
            return LargeBodyLane(queue: queue, inFlight: budget)
        }
        let scans = InFlightRequestBudget(max: limits.scansMax)
        let statements = InFlightRequestBudget(max: limits.scansMax)
        self.statementsInFlight = statements
        self.scansInFlight = scans
        self.largeWrites = makeLargeBodyLane()
        self.largeOthers = makeLargeBodyLane()
        self.scans = AdmissionQueue(loop, limits.lanes, bytesRead: bytesRead) {
            scans.hasCapacity()
        }
        self.statements = AdmissionQueue(loop, limits.lanes, bytesRead: bytesRead) {
            statements.hasCapacity()
        }
        self.items = AdmissionQueue(loop, limits.lanes, bytesRead: bytesRead)
        self.queries = AdmissionQueue(loop, limits.lanes, bytesRead: bytesRead)
        self.batches = AdmissionQueue(loop, limits.lanes, bytesRead: bytesRead)
    }

    /// Returns the lane for a long or compressed request with this `X-Amz-Target` header.
    func largeBodyLane(forTarget target: ArraySlice<UInt8>) -> LargeBodyLane {
        let isWrite = OperationRegistry.findOperation(target: target)?.accessKind == .write
        return isWrite ? self.largeWrites : self.largeOthers
    }

    /// Returns the lane for a decoded operation.
    func queue(for operation: Operation) -> AdmissionQueue {
        switch operation {
        case .write, .getItem, .statement(.point), .table, .immediate: self.items
        case .statement(.one(let request)): request.isRead ? self.statements : self.items
        case .query, .statement, .stream: self.queries
        case .scan, .searchVectors: self.scans
        case .batchGetItem, .batchWriteItem, .transactGetItems, .transactWriteItems, .load:
            self.batches
        }
    }

    /// Counts a request that was submitted to the core against its lane's in-flight limit.
    func markInFlight(_ id: RequestID, in lane: AdmissionQueue) {
        if lane === self.scans { self.scansInFlight.add(id, weight: 1) }
        if lane === self.statements { self.statementsInFlight.add(id, weight: 1) }
    }

    func markCompleted(_ id: RequestID) {
        self.statementsInFlight.remove(id)
        self.scansInFlight.remove(id)
        self.largeWrites.inFlight.remove(id)
        self.largeOthers.inFlight.remove(id)
        self.largeWrites.queue.wake()
        self.largeOthers.queue.wake()
    }
}

/// Limits the total weight of the requests that the core is executing.
final class InFlightRequestBudget {
    private let max: Int
    private var requests: [(id: RequestID, weight: Int)] = []

    init(max: Int) { self.max = max }

    func hasCapacity() -> Bool { self.requests.reduce(0) { $0 + $1.weight } < self.max }

    func add(_ id: RequestID, weight: Int) { self.requests.append((id, weight)) }

    func remove(_ id: RequestID) {
        guard let index = self.requests.firstIndex(where: { $0.id == id }) else { return }
        self.requests.remove(at: index)
    }
}
