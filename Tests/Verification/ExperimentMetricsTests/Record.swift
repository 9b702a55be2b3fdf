import ExperimentMetrics
import History

/// A record told event by event, in milliseconds.
struct Record {
    var history = History(
        header: HistoryHeader(host: .gateway, regions: ["us-east-1", "eu-west-1"])
    )
    private(set) var lastID: UInt64 = 0
    private var sequence: UInt64 = 0
    var caches = CacheAccessLog()
    var observation = ExperimentRunMetadata()

    static func ms(_ value: UInt64) -> UInt64 { value * 1_000_000 }

    /// A request that is answered after so long; never with nil.
    @discardableResult
    mutating func ask(
        _ write: String? = nil,
        key: String = "k",
        in region: RegionRank = 0,
        at start: UInt64,
        after span: UInt64? = 2,
        error: String? = nil,
        isTimestamped: Bool = true,
        isUpdate: Bool = false
    ) -> HistoryTimestamp {
        self.lastID += 1
        let name = write.map { self.history.names.internWrite($0) }
        self.history.append(
            .invoke(
                OperationInvocation(
                    id: self.lastID,
                    client: UInt32(self.lastID),
                    region: region,
                    operation: write == nil ? .get : isUpdate ? .update : .put,
                    key: self.history.names.internKey(key, table: "t"),
                    write: name,
                    time: Self.ms(start)
                )
            )
        )
        let timestamp = HistoryTimestamp(start, region)
        guard let span else { return timestamp }
        let end = Self.ms(start + span)
        if let error {
            let text = self.history.names.internString(error)
            self.history.append(.fail(FailedOperation(id: self.lastID, error: text, time: end)))
        } else {
            self.history.append(
                .ok(
                    SuccessfulOperation(
                        id: self.lastID,
                        timestamp: isTimestamped && write != nil ? timestamp : nil,
                        time: end
                    )
                )
            )
        }
        return timestamp
    }

    mutating func apply(
        _ write: String,
        _ timestamp: HistoryTimestamp,
        key: String = "k",
        in region: RegionRank,
        at time: UInt64,
        _ decision: ApplyDecision = .applied
    ) {
        self.sequence += 1
        self.history.append(
            .apply(
                ReplicaApplyEvent(
                    node: self.history.names.internNode("n\(region)"),
                    region: region,
                    partition: UInt64(region),
                    sequence: self.sequence,
                    key: self.history.names.internKey(key, table: "t"),
                    write: .write(self.history.names.internWrite(write)),
                    timestamp: timestamp,
                    decision: decision,
                    time: Self.ms(time)
                )
            )
        )
    }

    /// A write that reaches the other region after so long; never with nil.
    mutating func write(
        _ write: String,
        in region: RegionRank,
        at start: UInt64,
        after span: UInt64?
    ) {
        let timestamp = self.ask(write, key: write, in: region, at: start)
        self.apply(write, timestamp, key: write, in: region, at: start + 1)
        guard let span else { return }
        self.apply(write, timestamp, key: write, in: 1 - region, at: start + 2 + span)
    }

    mutating func fault(
        _ text: String,
        injected: RecordedFault? = nil,
        from: UInt64,
        until: UInt64?
    ) {
        let name = self.history.names.internString("f1: \(text)")
        var line = HistoryAnnotation(name, time: Self.ms(from))
        line.injected = injected
        self.history.append(.fault(line))
        guard let until else { return }
        self.history.append(.heal(HistoryAnnotation(name, time: Self.ms(until))))
    }

    /// A strongly consistent read that takes 2 ms, and shows a write or no item.
    mutating func read(_ write: String?, in region: RegionRank, at start: UInt64) {
        self.lastID += 1
        var read = OperationInvocation(
            id: self.lastID,
            client: UInt32(self.lastID),
            region: region,
            operation: .get,
            key: self.history.names.internKey("k", table: "t"),
            time: Self.ms(start)
        )
        read.isConsistent = true
        let seen = write.map { ObservedValue.write(self.history.names.internWrite($0)) } ?? .nothing
        self.history.append(.invoke(read))
        self.history.append(
            .ok(SuccessfulOperation(id: self.lastID, write: seen, time: Self.ms(start + 2)))
        )
    }

    /// A function takes the version of the key that has the timestamp.
    mutating func deliver(_ timestamp: HistoryTimestamp, in region: RegionRank, at time: UInt64) {
        let delivery = TriggerDeliveryEvent(
            of: timestamp,
            key: self.history.names.internKey("k", table: "t"),
            node: self.history.names.internNode("n\(region)"),
            region: region,
            time: Self.ms(time)
        )
        self.history.append(.delivery(delivery))
    }

    /// A request for the key to a cache, which takes 2 ms.
    mutating func visit(
        _ kind: CacheAccessLog.Access.Kind,
        _ write: String?,
        in region: RegionRank,
        at start: UInt64
    ) {
        let span = HistoryInterval(Self.ms(start), Self.ms(start + 2))
        self.caches.accesses.append(
            CacheAccessLog.Access(kind, span, in: region, item: "k", write: write)
        )
    }

    func measures(undelivered: String? = nil, since: UInt64 = 0) throws -> RunMeasurements {
        var log = ExperimentRunLog(host: .gateway)
        for event in self.history.events { try log.addEvent(event, names: self.history.names) }
        return RunMeasurements(
            log,
            self.history.names,
            undelivered: undelivered,
            caches: self.caches,
            observation: self.observation,
            since: Self.ms(since)
        )
    }
}

extension Outage {
    /// Creates the outage that a title describes.
    init(name: String, text: String, from: HistoryTime, until: HistoryTime?) {
        let fault = RecordedFault(releasedTitle: text, regions: ["us-east-1", "eu-west-1"])
        self.init(name: name, text: text, fault: fault, from: from, until: until)
    }
}
