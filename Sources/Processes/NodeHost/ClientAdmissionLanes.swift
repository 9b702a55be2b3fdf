import DynamoAPI
import EventLoop
import NodeCore
import Primitives

/// Admission control for client requests, with one ``AdmissionLane`` per kind of request.
///
/// Some kinds also have a limit on requests in flight. They are cheap here but expensive at the
/// leaders to which they are forwarded, where too many would exceed the core's timeout.
final class ClientAdmissionLanes {
    /// The lane for long or compressed bodies, before they are decoded.
    let large: AdmissionLane
    private let scans: AdmissionLane
    /// The lane for read statements, any of which may turn out to be a scan.
    private let statements: AdmissionLane
    private let items: AdmissionLane
    private let queries: AdmissionLane
    private let batches: AdmissionLane
    let largeInFlight: InFlightRequestBudget
    private let scansInFlight: InFlightRequestBudget
    private let statementsInFlight: InFlightRequestBudget

    init(_ loop: EventLoop, _ limits: NodeServerLimits, bytesRead: @escaping () -> UInt64) {
        let large = InFlightRequestBudget(max: limits.largeBytesMax)
        let scans = InFlightRequestBudget(max: limits.scansMax)
        let statements = InFlightRequestBudget(max: limits.scansMax)
        self.statementsInFlight = statements
        self.largeInFlight = large
        self.scansInFlight = scans
        self.large = AdmissionLane(loop, limits.lanes, bytesRead: bytesRead) { large.hasRoom() }
        self.scans = AdmissionLane(loop, limits.lanes, bytesRead: bytesRead) { scans.hasRoom() }
        self.statements = AdmissionLane(loop, limits.lanes, bytesRead: bytesRead) { statements.hasRoom() }
        self.items = AdmissionLane(loop, limits.lanes, bytesRead: bytesRead)
        self.queries = AdmissionLane(loop, limits.lanes, bytesRead: bytesRead)
        self.batches = AdmissionLane(loop, limits.lanes, bytesRead: bytesRead)
    }

    /// Returns the lane for a decoded operation.
    func lane(of operation: Operation) -> AdmissionLane {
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
    func markInFlight(_ id: RequestID, in lane: AdmissionLane) {
        if lane === self.scans { self.scansInFlight.add(id, weight: 1) }
        if lane === self.statements { self.statementsInFlight.add(id, weight: 1) }
    }

    func markCompleted(_ id: RequestID) {
        self.statementsInFlight.remove(id)
        self.largeInFlight.remove(id)
        self.scansInFlight.remove(id)
    }
}

/// Limits the total weight of the requests that the core is executing.
final class InFlightRequestBudget {
    private let max: Int
    @exclusivity(unchecked) private var requests: [(id: RequestID, weight: Int)] = []

    init(max: Int) { self.max = max }

    func hasRoom() -> Bool { self.requests.reduce(0) { $0 + $1.weight } < self.max }

    func add(_ id: RequestID, weight: Int) { self.requests.append((id, weight)) }

    func remove(_ id: RequestID) {
        guard let index = self.requests.firstIndex(where: { $0.id == id }) else { return }
        self.requests.remove(at: index)
    }
}
