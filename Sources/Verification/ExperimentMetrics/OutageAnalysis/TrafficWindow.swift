public import History

/// The requests that a gateway saw during some time, and the leaders' decisions on versions.
///
/// It only grows. Its owner keeps it bounded by checking ``isFull``.
public struct TrafficWindow: Sendable {
    /// A node, with the rank of its region.
    public struct Node: Hashable, Sendable {
        public var index: UInt16
        public var region: RegionRank

        public init(index: UInt16, region: RegionRank) {
            self.index = index
            self.region = region
        }
    }

    struct Leadership: Sendable {
        var node: Node
        var time: HistoryTime
        var partitions: [ReplicaTraceRecord.Partition]
    }

    /// The time before a fault in which a write that is still unreplicated can be found.
    public static let retention: HistoryTime = 60_000_000_000
    /// Measuring this many operations takes a few seconds and about 500 MB.
    public static let operationsMax = 300_000
    /// Writes that bypass the gateway make versions too, so these have limits of their own.
    private static let versionsMax = 1_000_000
    private static let ledPartitionsMax = 1_000_000

    /// The names to which the requests refer.
    public var names = HistoryStringTable(regions: [])
    /// The time from which the window has all requests and versions.
    public private(set) var start: HistoryTime
    /// Whether there was traffic before ``start``.
    public private(set) var isTrimmed = false
    /// The time until which the window has all requests, finished or waiting.
    public private(set) var end: HistoryTime = 0
    private var finished: [ObservedRequest] = []
    public private(set) var waiting: [ObservedRequest] = []
    private var operationCount = 0
    /// The latest creation of each table, before which its name meant another table.
    private(set) var creations: [String: HistoryTime] = [:]
    private(set) var versions: [(node: Node, version: ReplicaTraceRecord.Version)] = []
    /// Each node's records are in time order.
    private(set) var leaderships: [Leadership] = []
    private var ledPartitionCount = 0

    public init(start: HistoryTime) { self.start = start }

    public var isFull: Bool {
        self.operationCount >= Self.operationsMax || self.versions.count >= Self.versionsMax
            || self.ledPartitionCount >= Self.ledPartitionsMax
    }

    /// Notes that some requests or versions until this time are missing.
    public mutating func markIncomplete(until time: HistoryTime) {
        self.start = max(self.start, time)
        self.isTrimmed = true
    }

    /// Adds the requests that have finished by `end`, and replaces those that were waiting.
    public mutating func add(
        finished: [ObservedRequest],
        waiting: [ObservedRequest],
        until end: HistoryTime
    ) {
        self.finished += finished
        self.operationCount += finished.reduce(0) { $0 + max(1, $1.items.count) }
        self.waiting = waiting
        self.end = end
    }

    public mutating func addCreation(ofTable name: String, at time: HistoryTime) {
        self.creations[name] = time
    }

    /// Drops the requests, so that they can be added again with more details.
    public mutating func removeRequests() {
        (self.finished, self.waiting, self.operationCount) = ([], [], 0)
        self.names = HistoryStringTable(regions: [])
    }

    public mutating func add(_ record: ReplicaTraceRecord, of node: Node) {
        switch record {
        case .version(let version):
            if version.time >= self.start { self.versions.append((node, version)) }
        case .leads(let partitions, let time):
            self.leaderships.append(Leadership(node: node, time: time, partitions: partitions))
            self.ledPartitionCount += 1 + partitions.count
        }
    }

    /// Returns the requests that started at or after a time, in the order of their starts.
    func requests(since time: HistoryTime) -> [ObservedRequest] {
        let first = max(time, self.start)
        return
            (self.finished.filter { $0.start >= first } + self.waiting.filter { $0.start >= first })
            .sorted { $0.start < $1.start }
    }

    /// Whether a client may have noticed an outage that began at this time.
    public func hasClients(at time: HistoryTime, calmSince: HistoryTime) -> Bool {
        let start = max(calmSince, time - min(time, ClientDowntime.lookback))
        return !self.waiting.isEmpty || self.finished.last?.end ?? 0 > start
    }

    func hasWrite(before time: HistoryTime) -> Bool {
        self.finished.contains { $0.start < time && $0.items.contains { $0.operation.isWrite } }
    }
}
