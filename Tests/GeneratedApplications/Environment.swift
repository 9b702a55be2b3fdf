/// A DynamoDB request of a generated application.
public struct Request {
    public enum Kind: Sendable { case get, query, put, conditionalPut, counter, transaction, batch }

    public var kind: Kind
    public var region: Int
    /// Transactions and batches have two items, and other requests have one.
    public var items: [Item]
    /// The attribute that a write sets.
    public var attribute: String
    /// Whether the request's condition holds; nil if it has none.
    public var conditionHolds: Bool?
    public var timeout: Seconds
    var flow: Int
    /// The location of the customer, and the numbers of its operation and of the step in that.
    var location, operationNumber, step: Int
    /// The service whose copy in ``region`` sends the request.
    var service: String?

    public var operation: String {
        switch self.kind {
        case .get: "GetItem"
        case .query: "Query"
        case .put, .conditionalPut: "PutItem"
        case .counter: "UpdateItem"
        case .transaction: "TransactWriteItems"
        case .batch: "BatchWriteItem"
        }
    }
}

public struct Item: Hashable, Sendable {
    public var table: Int
    public var key: String
}

/// The clock and the database of an application, either virtual or real.
public protocol Environment: AnyObject {
    var now: Seconds { get }
    var timers: TimerQueue { get }
    /// Sends a request, and reports whether it succeeded within its timeout.
    func send(_ request: Request, then completion: @escaping (Bool) -> Void)
}

extension Environment {
    func after(_ delay: Seconds, _ action: @escaping () -> Void) {
        self.timers.schedule(at: self.now + delay, action)
    }
}

/// Actions that are ordered by their time.
public final class TimerQueue {
    /// The next timer is the last element.
    ///
    /// Most new timers are due soon, so few elements move.
    private var timers: [(time: Seconds, action: () -> Void)] = []

    public init() {}

    func schedule(at time: Seconds, _ action: @escaping () -> Void) {
        var (low, high) = (0, self.timers.count)
        while low < high {
            let middle = (low + high) / 2
            if self.timers[middle].time > time { low = middle + 1 } else { high = middle }
        }
        self.timers.insert((time, action), at: low)
    }

    /// Removes and returns the next timer if it is due by `time`.
    public func next(by time: Seconds) -> (time: Seconds, action: () -> Void)? {
        self.timers.last.map { $0.time <= time } == true ? self.timers.removeLast() : nil
    }
}
