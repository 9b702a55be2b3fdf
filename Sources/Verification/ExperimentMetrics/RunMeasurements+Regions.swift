import Checkers
public import History

/// Replication metrics.
extension RunMeasurements {
    static let unreplicatedReason =
        "writes were still unreplicated when the recording ended"
    static let noGlobalTableReason =
        "no write went to a global table; add replicas with UpdateTable"
    private static let unusedRouteReason = "no write was replicated between those regions"

    /// Returns the selected routes that carried any write.
    private func selectedRoutes(_ subject: MetricSelector) -> [ReplicationRoute] {
        self.arrivals.routes.filter { self.isRouteSelected($0, by: subject) }
    }

    private func isRouteSelected(_ route: ReplicationRoute, by subject: MetricSelector) -> Bool {
        let from = HistoryRegions.originalName(of: self.names.regions[Int(route.from)])
        let to = HistoryRegions.originalName(of: self.names.regions[Int(route.to)])
        return subject.region ?? from == from && subject.destination ?? to == to
    }

    func unknownMetricIfNoData(on routes: [ReplicationRoute]) -> MetricReading? {
        if let lack = self.noWritesReason { return .unknown(lack) }
        guard routes.isEmpty else { return nil }
        return .unknown(
            self.arrivals.routes.isEmpty ? Self.noGlobalTableReason : Self.unusedRouteReason
        )
    }

    /// The worst route's percentile.
    func replicationLag(_ subject: MetricSelector) -> MetricReading {
        let routes = self.selectedRoutes(subject)
        if let lack = self.unknownMetricIfNoData(on: routes) { return lack }
        let waits = routes.compactMap { route in
            let spans = self.arrivals[route].filter { $0.visible >= self.span.from }
                .map {
                    (
                        length: min($0.visible, self.span.until) - $0.acknowledged,
                        isOver: $0.hasArrived
                    )
                }
            return Self.percentile(subject.percentile, of: spans)
        }
        guard let worst = waits.map(\.length).max() else { return .unknown(Self.unusedRouteReason) }
        // A route that is still behind may yet become the worst.
        return waits.allSatisfy(\.isOver) ? .known(worst) : .atLeast(worst, Self.unreplicatedReason)
    }

    /// Returns the longest time that a corrupt write took to reach another region.
    func corruptWriteReplicationTime() -> MetricReading {
        let traces = self.arrivals.routes.flatMap { self.arrivals[$0] }.filter { trace in
            let write = self.history.operationAtRow(trace.row).write
            return write.map {
                self.names.displayName($0).hasPrefix(TableOperationResults.corruptWritePrefix)
            } ?? false
        }
        guard let longest = traces.map({ min($0.arrived, self.span.until) - $0.acknowledged }).max()
        else { return .unknown("no corrupt write was made to a global table") }
        return traces.allSatisfy(\.hasArrived)
            ? .known(longest) : .atLeast(longest, Self.unreplicatedReason)
    }

    /// Returns the arrival time and replication lag of each write to one or all tables, by arrival.
    public func replicationLatencies(from: String, to: String, table: String?)
        -> [(at: HistoryTime, took: HistoryTime)]
    {
        let traces = self.selectedRoutes(MetricSelector(.lag, region: from, destination: to))
            .flatMap { self.arrivals[$0] }
        let name = table.map { Array($0.utf8) }
        return traces.filter { trace in
            let key = self.history.operationAtRow(trace.row).key
            return trace.hasArrived && (name == nil || name == self.names.tableNameBytes(of: key))
        }
        .map { (at: $0.visible, took: $0.visible - $0.acknowledged) }.sorted { $0.at < $1.at }
    }

    /// Returns the worst route's backlog when its source region failed, as an age or a count.
    func backlogAtRegionFailure(_ subject: MetricSelector) -> MetricReading {
        let routes = self.selectedRoutes(subject)
        if let lack = self.unknownMetricIfNoData(on: routes) { return lack }
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        var worst: UInt64 = 0
        for route in routes {
            var cursor = ReplicationBacklogCursor(self.arrivals[route])
            for time in self.failureTimes(of: route.from) {
                let (age, count) = cursor.backlog(at: time)
                worst = max(worst, subject.unit == .time ? age : UInt64(count))
            }
        }
        // Until they arrive, these writes look like writes to a table deleted long ago.
        let isStranded = self.arrivals.stranded.contains { self.isRouteSelected($0, by: subject) }
        return self.healedAt == nil && isStranded
            ? .atLeast(worst, Self.unreplicatedReason) : .known(worst)
    }

    /// Returns the start times of the faults that fail a region.
    ///
    /// If no fault acts on a whole region, every fault counts for every region.
    func failureTimes(of region: RegionRank) -> [HistoryTime] {
        var outages = self.outages.filter { $0.fault.hasRecoveryPoint }
        if self.observation.bug == .nodeFaultsIgnored {
            outages.removeAll { $0.fault.target == .processes }
        }
        let name = self.names.regions[Int(region)]
        let areAllPartial = outages.allSatisfy { $0.fault.wholeRegions.isEmpty }
        return outages.filter { areAllPartial || $0.failedRegions.contains(name) }
            .map { $0.from }.sorted()
    }

    func convergenceTime() -> MetricReading {
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        if let region = self.observation.lostRegions.first {
            if self.observation.primary != nil { return self.survivorConvergenceTime() }
            return .unknown("\(region) never came back")
        }
        guard let healedAt = self.healedAt else { return .unknown("a fault is still active") }
        if let lack = self.unknownMetricIfNoData(on: self.arrivals.routes) { return lack }
        return self.convergenceTime(
            on: self.arrivals.routes.flatMap { self.arrivals[$0] },
            since: healedAt
        )
    }

    func convergenceTime(on traces: [WriteReplicationTiming], since healedAt: HistoryTime)
        -> MetricReading
    {
        var last = healedAt
        for trace in traces where trace.acknowledged <= healedAt {
            guard trace.hasArrived else {
                return .atLeast(
                    self.span.until - min(healedAt, self.span.until),
                    Self.unreplicatedReason
                )
            }
            last = max(last, trace.arrived)
        }
        return .known(last - healedAt)
    }

    /// The longest time that a region had some writes of a transaction and not all.
    func maxPartialTransactionTime() -> MetricReading {
        let routes = self.arrivals.routes
        if let lack = self.unknownMetricIfNoData(on: routes) { return lack }
        var longest: HistoryTime?
        var isOver = true
        for route in routes {
            var arrivals: [UInt32: HistoryInterval] = [:]
            for trace in self.arrivals[route] where trace.acknowledged >= self.span.from {
                let number = self.history.operationAtRow(trace.row).transaction
                guard number != .max else { continue }
                let known = arrivals[number] ?? HistoryInterval(trace.arrived, trace.arrived)
                let span = HistoryInterval(
                    min(known.from, trace.arrived),
                    max(known.until, trace.arrived)
                )
                arrivals[number] = span
            }
            for span in arrivals.values where span.from != .max {
                let length = min(span.until, self.span.until) - min(span.from, self.span.until)
                longest = max(longest ?? 0, length)
                isOver = isOver && span.until != .max
            }
        }
        guard let longest else { return .unknown("no transaction was made") }
        return isOver ? .known(longest) : .atLeast(longest, Self.unreplicatedReason)
    }
}

/// Computes a route's replication backlog at nondecreasing times.
struct ReplicationBacklogCursor {
    private let traces: [WriteReplicationTiming]
    private let arrivals: [HistoryTime]
    private var oldest = 0
    private var acknowledgedCount = 0
    private var arrivedCount = 0

    /// - Parameter traces: The route's writes, in acknowledgement order.
    init(_ traces: [WriteReplicationTiming]) {
        self.traces = traces
        self.arrivals = traces.map(\.arrived).sorted()
    }

    /// The age of the oldest write that has not arrived, and how many have not.
    mutating func backlog(at time: HistoryTime) -> (age: HistoryTime, count: Int) {
        while self.oldest < self.traces.endIndex, self.traces[self.oldest].arrived <= time {
            self.oldest += 1
        }
        while self.acknowledgedCount < self.traces.count,
            self.traces[self.acknowledgedCount].acknowledged <= time
        { self.acknowledgedCount += 1 }
        while self.arrivedCount < self.arrivals.count, self.arrivals[self.arrivedCount] <= time {
            self.arrivedCount += 1
        }
        guard self.oldest < self.traces.endIndex, self.traces[self.oldest].acknowledged <= time
        else {
            return (0, 0)
        }
        return (
            time - self.traces[self.oldest].acknowledged, self.acknowledgedCount - self.arrivedCount
        )
    }
}
