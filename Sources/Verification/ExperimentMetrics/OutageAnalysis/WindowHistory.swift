import Checkers
public import History

/// A history that is made from a part of a ``TrafficWindow``.
public struct WindowHistory: Sendable {
    public private(set) var names: HistoryStringTable
    public private(set) var log = ExperimentRunLog(host: .gateway)
    /// The reason why some acknowledged writes are left out, if any are.
    public private(set) var omission: String?
    private let cluster: ClusterSetting
    private var nextID: UInt64 = 1

    /// Begins a history with its faults.
    init(_ window: TrafficWindow, cluster: ClusterSetting, causes: [Outage]) {
        self.names = window.names
        self.names.regions = cluster.regions
        self.cluster = cluster
        for cause in causes {
            var event = HistoryAnnotation(self.names.internString(cause.text), time: cause.from)
            event.faultID = self.names.internString(cause.name)
            event.injected = cause.fault
            self.add(.fault(event))
            guard let end = cause.until else { continue }
            event.time = end
            self.add(.heal(event))
        }
    }

    /// Makes the history of all requests and versions, which explains conflicts.
    public init(whole window: TrafficWindow, cluster: ClusterSetting) {
        self.init(window, cluster: cluster, causes: [])
        self.addData(of: window, during: HistoryInterval(window.start, .max), withReads: true)
    }

    private mutating func add(_ event: HistoryEvent) {
        do throws(MalformedHistoryError) {
            try self.log.addEvent(event, names: self.names)
        } catch {
            preconditionFailure("the window's events form a history: \(error.message)")
        }
    }

    /// Returns requests as the meters count them.
    func attempts(of requests: [ObservedRequest]) -> [ClientAttempt] {
        var history = self
        for request in requests { history.add(request, items: request.items.map { ($0, nil) }) }
        return history.log.attempts
    }

    // MARK: Writes and their versions

    /// Adds the tables, the writes that started in a period, and their versions.
    ///
    /// Later writes get no response, but they can replace a version before it is replicated.
    mutating func addData(
        of window: TrafficWindow,
        during period: HistoryInterval,
        withReads: Bool = false
    ) {
        var tables: [UInt32: (isStrong: Bool, since: HistoryTime)] = [:]
        for table in self.cluster.tables {
            let number = self.names.internTable(table.name).number
            tables[number] = (table.isStrong, window.creations[table.name] ?? 0)
        }
        let names = self.names
        let isCurrent = { (key: InternedKey, time: HistoryTime) in
            tables[names.tableNumber(of: key)].map { time >= $0.since } ?? false
        }
        let requests = window.requests(since: period.from)
        var matcher = WriteMatcher()
        var used: Set<UInt32> = []
        for (index, request) in requests.enumerated() {
            for (offset, item) in request.items.enumerated() where item.operation.isWrite {
                if item.hash == nil, request.result == .succeeded { self.noteOmission(of: item) }
                guard isCurrent(item.key, request.start) else { continue }
                let table = names.tableNumber(of: item.key)
                used.insert(table)
                let position = WriteMatcher.Position(request: index, item: offset)
                matcher.add(item, of: request, at: position, isStrong: tables[table]!.isStrong)
            }
        }
        matcher.match(in: window, since: period.from, isCurrent: isCurrent)
        self.addTables(used)
        var written: [WriteMatcher.Position: InternedWriteID] = [:]
        for (index, var request) in requests.enumerated() {
            var (items, offsets) = ([(ObservedRequest.Item, HistoryTimestamp?)](), [Int]())
            for (offset, var item) in request.items.enumerated()
            where item.hash != nil && isCurrent(item.key, request.start)
                && (withReads || item.operation.isWrite)
            {
                // Only the causes of conflicts need the expressions.
                if !withReads { item.request = nil }
                items.append((item, matcher.timestamps[.init(request: index, item: offset)]))
                offsets.append(offset)
            }
            if case .page = request.subject, withReads { self.add(request, items: []) }
            guard !items.isEmpty else { continue }
            if request.start > period.until { (request.result, request.end) = (.unanswered, .max) }
            for (offset, name) in zip(offsets, self.add(request, items: items, hasVersions: true)) {
                written[.init(request: index, item: offset)] = name
            }
        }
        self.addVersions(of: window, matcher, written)
    }

    private mutating func noteOmission(of item: ObservedRequest.Item) {
        let table = self.names.displayName(tableOf: item.key)
        if table.isEmpty {
            self.omission = "a request was too large to keep"
        } else if self.cluster.tables.contains(where: { $0.name == table }) {
            self.omission = "no region that responds has the table \(table)"
        }
    }

    private mutating func addTables(_ numbers: Set<UInt32>) {
        for table in self.cluster.tables {
            let name = self.names.internTable(table.name)
            guard numbers.contains(name.number) else { continue }
            for replica in table.replicas {
                let creation = TableCreationEvent(
                    name,
                    in: replica.region,
                    from: replica.origin,
                    isStrong: table.isStrong,
                    time: replica.origin == nil ? 0 : replica.since
                )
                self.add(.table(creation))
            }
            // A region that joins or leaves has versions too, but it need not receive any.
            for region in self.cluster.regions.indices.map({ RegionRank($0) })
            where !table.replicas.contains(where: { $0.region == region }) {
                self.add(.replicaDeletion(.init(name, in: region, time: 0)))
            }
        }
    }

    private mutating func addVersions(
        of window: TrafficWindow,
        _ matcher: WriteMatcher,
        _ written: [WriteMatcher.Position: InternedWriteID]
    ) {
        let nodes = self.cluster.nodes.map { self.names.internNode($0) }
        for (sequence, (node, version)) in window.versions.enumerated() {
            guard let creator = matcher.creators[VersionID(version)],
                let key = matcher.key(withHash: version.key)
            else { continue }
            let event = ReplicaApplyEvent(
                node: nodes[Int(node.index)],
                region: node.region,
                partition: 0,
                sequence: UInt64(sequence),
                key: key,
                write: creator.flatMap { written[$0] }.map { .write($0) } ?? .unknown,
                isDelete: version.isDelete,
                timestamp: version.timestamp,
                decision: version.decision,
                time: version.time
            )
            self.add(.apply(event))
        }
    }

    // MARK: One request

    /// Adds a request for some of its items, and returns the name of each that is a write.
    ///
    /// With `hasVersions`, an item without a timestamp is known to have created no version.
    @discardableResult private mutating func add(
        _ request: ObservedRequest,
        items: [(item: ObservedRequest.Item, timestamp: HistoryTimestamp?)],
        hasVersions: Bool = false
    ) -> [InternedWriteID?] {
        let (first, client) = (self.nextID, UInt32(truncatingIfNeeded: self.nextID))
        self.nextID += UInt64(max(1, items.count))
        var (transaction, withoutEffect): (UInt64?, String?)
        switch request.subject {
        case .page(var page):
            (page.id, page.client) = (first, client)
            (page.region, page.time) = (request.region, request.start)
            self.add(.pageRequest(page))
            self.complete(
                first,
                of: request,
                as: .page(.init(id: first, last: nil, time: request.end))
            )
        case .transaction: (transaction, withoutEffect) = (first, "Repeated")
        case .batch: withoutEffect = "Unprocessed"
        // An acknowledged write without a version makes the meters report lower bounds.
        case .item: break
        }
        let names = zip(first..., items).map { id, entry in
            var invocation = OperationInvocation(
                id: id,
                client: client,
                region: request.region,
                operation: entry.item.operation,
                key: entry.item.key,
                write: entry.item.operation.isWrite ? self.names.internWrite("\(id)") : nil,
                transaction: transaction,
                time: request.start
            )
            invocation.request = entry.item.request
            self.add(.invoke(invocation))
            return invocation.write
        }
        for (id, (item, timestamp)) in zip(first..., items) {
            var success = HistoryEvent.ok(.init(id: id, timestamp: timestamp, time: request.end))
            if hasVersions, timestamp == nil, [.put, .update].contains(item.operation),
                let withoutEffect
            {
                let error = self.names.internString(withoutEffect)
                success = .fail(.init(id: id, error: error, time: request.end))
            }
            self.complete(id, of: request, as: success)
        }
        if request.result == .unanswered, request.end != .max {
            self.add(.abandoned(.init(id: first, time: request.end)))
        }
        return names
    }

    private mutating func complete(
        _ id: UInt64,
        of request: ObservedRequest,
        as success: HistoryEvent
    ) {
        switch request.result {
        case .succeeded: self.add(success)
        case .rejected(let error): self.add(.fail(.init(id: id, error: error, time: request.end)))
        case .failed(let error): self.add(.info(.init(id: id, error: error, time: request.end)))
        case .unanswered: break
        }
    }
}
