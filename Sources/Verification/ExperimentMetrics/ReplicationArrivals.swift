import Checkers
public import History

/// A replication direction, from the region of a write to another region of its table.
public struct ReplicationRoute: Hashable, Sendable {
    public var from: RegionRank
    public var to: RegionRank

    public init(from: RegionRank, to: RegionRank) {
        self.from = from
        self.to = to
    }
}

/// The replication of one acknowledged write to one other region.
struct ReplicationTrace {
    /// Its row among the history's operations.
    var row: UInt32
    var acknowledged: HistoryTime
    /// When the destination applied this or a newer version from the source, or `.max` if it has
    /// not.
    var arrived: HistoryTime

    var hasArrived: Bool { self.arrived != .max }
}

/// When acknowledged writes reached the other regions of their tables.
struct ReplicationArrivals: Sendable {
    /// By route, in the order of acknowledgement.
    private(set) var traces: [ReplicationRoute: [ReplicationTrace]] = [:]
    /// The routes that carried any write, in rank order.
    private(set) var routes: [ReplicationRoute] = []
    /// The acknowledgement times of writes whose versions are unknown.
    private(set) var unmatchedWrites: [HistoryTime] = []

    /// Routes with earlier writes that never arrived and have no trace.
    private(set) var stranded: Set<ReplicationRoute> = []

    /// Traces the writes acknowledged from `since` on, and earlier ones that arrived after it.
    ///
    /// An earlier write that never arrives may belong to a table deleted long before.
    init(_ file: HistoryIndex, since: HistoryTime) {
        let width = file.names.regions.count
        let homes = ReplicaCreationTimes(file, width)
        for key in 0..<file.keyCount {
            let writes = AcknowledgedWrites(key, file)
            self.unmatchedWrites += writes.unmatched.map { file.operation($0).returnedAt }
            let keyArrivals = KeyArrivals(key, file, width)
            let groups = file.groups(of: key)
            for (row, timestamp) in writes.known where !file.operation(row).isUnacknowledged {
                let operation = file.operation(row)
                let from = operation.region
                for to in 0..<width where to != Int(from) {
                    guard homes.hasReplica(operation.key, in: to, since: operation.returnedAt) else {
                        continue
                    }
                    let route = ReplicationRoute(from: from, to: RegionRank(to))
                    let trace = ReplicationTrace(
                        row: row,
                        acknowledged: operation.returnedAt,
                        // A replica may apply the write before the client gets its response.
                        arrived: max(keyArrivals.arrival(of: timestamp, route), operation.returnedAt)
                    )
                    // A disassociation ends replication, so some writes are not meant to arrive.
                    let isOwed = groups?.mustReach(route.to, from: from, at: trace.acknowledged) ?? true
                    guard isOwed || trace.hasArrived else { continue }
                    guard trace.hasArrived ? trace.arrived >= since : trace.acknowledged >= since else {
                        if !trace.hasArrived { self.stranded.insert(route) }
                        continue
                    }
                    self.traces[route, default: []].append(trace)
                }
            }
        }
        self.routes = self.traces.keys.sorted { ($0.from, $0.to) < ($1.from, $1.to) }
        for route in self.routes { self.traces[route]?.sort { $0.acknowledged < $1.acknowledged } }
    }

    subscript(route: ReplicationRoute) -> [ReplicationTrace] { self.traces[route] ?? [] }

    /// Counts the acknowledged writes that were still being replicated at the end.
    ///
    /// A wiped region can no longer send its writes, and holds nothing to conflict with others.
    func inFlightCount(after wipes: [RegionWipe]) -> Int {
        var rows: Set<UInt32> = []
        for route in self.routes where !wipes.contains(where: { $0.region == route.to }) {
            let wipedAt = wipes.filter { $0.region == route.from }.map(\.time).max()
            for trace in self[route] where !trace.hasArrived {
                if wipedAt.map({ trace.acknowledged > $0 }) ?? true { rows.insert(trace.row) }
            }
        }
        return rows.count
    }
}

/// The times at which one key's versions reached each region.
private struct KeyArrivals {
    private typealias Arrival = (timestamp: HistoryTimestamp, time: HistoryTime)

    private let width: Int
    /// For each destination and origin, the arrivals that were newer than all earlier ones.
    private var arrivals: [[Arrival]]

    init(_ key: Int, _ file: HistoryIndex, _ width: Int) {
        self.width = width
        self.arrivals = [[Arrival]](repeating: [], count: width * width)
        for row in file.applied[key] {
            let record = file.decision(row)
            guard let time = record.time else { continue }
            let index = Int(record.region) * width + Int(record.timestamp.region)
            if let last = self.arrivals[index].last, last.timestamp >= record.timestamp { continue }
            self.arrivals[index].append((record.timestamp, time))
        }
    }

    /// When a region had a version from another one, or a newer one from there.
    ///
    /// A version that was replaced at home by another region's is never sent if it had not left by
    /// then: it counts as arrived once both regions hold something newer. A newer write of the
    /// destination's own says nothing of what arrived there.
    func arrival(of timestamp: HistoryTimestamp, _ route: ReplicationRoute) -> HistoryTime {
        let direct = self.firstArrival(after: timestamp, in: route.to, from: route.from, orSame: true)
        let others = (0..<self.width).filter { $0 != Int(route.from) }.map { RegionRank($0) }
        let replaced = others.map { self.firstArrival(after: timestamp, in: route.from, from: $0) }.min()
        guard let replaced, replaced < direct else { return direct }
        let newer = others.map { self.firstArrival(after: timestamp, in: route.to, from: $0) }.min()
        return min(direct, max(replaced, newer ?? .max))
    }

    private func firstArrival(
        after timestamp: HistoryTimestamp,
        in region: RegionRank,
        from origin: RegionRank,
        orSame: Bool = false
    ) -> HistoryTime {
        let known = self.arrivals[Int(region) * self.width + Int(origin)]
        let index = known.partitionPoint { orSame ? $0.timestamp < timestamp : $0.timestamp <= timestamp }
        return index < known.count ? known[index].time : .max
    }
}

/// Which regions hold a table, and since when.
private struct ReplicaCreationTimes {
    private var since: [UInt32: [HistoryTime]] = [:]
    private let names: HistoryNames

    init(_ file: HistoryIndex, _ width: Int) {
        self.names = file.names
        for (creation, _) in file.evidence.creations {
            self.record(table: creation.table.number, region: Int(creation.region), time: creation.time, width: width)
        }
        // Without a creation record, the region had the table when the history began.
        for record in file.evidence.applied {
            let table = file.names.tableNumber(of: record.key)
            let isKnown = self.since[table].map { $0[Int(record.region)] != .max } ?? false
            if !isKnown { self.record(table: table, region: Int(record.region), time: 0, width: width) }
        }
    }

    private mutating func record(table: UInt32, region: Int, time: HistoryTime, width: Int) {
        var times = self.since[table] ?? [HistoryTime](repeating: .max, count: width)
        times[region] = min(times[region], time)
        self.since[table] = times
    }

    func hasReplica(_ key: KeyName, in region: Int, since time: HistoryTime) -> Bool {
        guard let times = self.since[self.names.tableNumber(of: key)] else { return false }
        return times[region] <= time
    }
}
