public import CommandKit
public import ControlAPI
import JSON

/// Merges the conflict ledgers of all regions.
///
/// It reads them incrementally and saves the conflict numbers, so that each conflict keeps one ID
/// and counts once.
@MainLoop public final class ConflictCollector {
    private let nodes: ConflictLogFetcher
    private let clocks: ClockSkewStore
    private let path: String
    private var index: ConflictIndex?
    private let refreshLock = AsyncMutex()
    /// The index's memory use after the last refresh.
    public private(set) var bytes = 0
    /// The number of the newest conflict after the last refresh.
    public private(set) var highestNumber = 0
    /// The totals after the last refresh, as the file has them.
    private var savedTotals = ConflictTotals()
    /// Decides which conflicts may be false.
    public var retention = TombstoneRetention()

    /// The total after the last refresh, including tables that were deleted since the start.
    public var cumulativeTotal: Int {
        self.savedTotals.total(of: nil).count + self.savedTotals.ofDeletedTables
    }

    public init(_ nodes: ConflictLogFetcher, _ clocks: ClockSkewStore, path: String) {
        self.nodes = nodes
        self.clocks = clocks
        self.path = path
    }

    /// The size of JSON at which a list ends, just below the limit of a response.
    private static let listBytesMax = 158 << 20
    /// The most conflicts whose items are fetched before their size is checked.
    private static let batchSize = 4_000

    /// Parses the `next` of a list.
    static func parseCursor(_ text: String) throws(APIError) -> (at: UInt64, number: Int) {
        let parts = text.split(separator: "c")
        guard parts.count == 2, let time = UInt64(parts[0]), let number = Int(parts[1]) else {
            throw APIError(400, "the cursor is invalid", hint: "Use the \"next\" of a response.")
        }
        return (time, number)
    }

    /// Returns the latest conflicts of all tables or one table in reachable regions.
    public func latestConflicts(
        max limit: Int,
        table: String? = nil,
        before cursor: (at: UInt64, number: Int)? = nil
    ) async -> SupervisorAPI.WriteConflictList {
        let (result, leaders) = await self.refreshIndex { index in
            let entries = index.latestConflicts(max: limit, table: table, before: cursor)
            return (entries, index.counts(of: table), index.totals)
        }
        let (entries, (available, uncertain), totals) = result
        var reading = leaders
        var budget = ResponseBudget(bytes: Self.listBytesMax)
        var reports: [SupervisorAPI.WriteConflictInfo] = []
        for start in stride(from: 0, to: entries.count, by: Self.batchSize) where !budget.isExceeded
        {
            let batch = Array(entries[start...].prefix(Self.batchSize))
            reports += budget.take(await self.fetchReports(of: batch, snapshot: &reading))
        }
        let (total, isEstimated) = totals.total(of: table)
        // A region that cannot be read may still have the details.
        let hasDropped = isEstimated || (total > available && reading.silent.isEmpty)
        var caveats = totals.caveats(of: table)
        if uncertain > 0 {
            caveats.append(
                "the total includes " + DisplayFormat.pluralize(uncertain, "uncertain conflict")
            )
        }
        return SupervisorAPI.WriteConflictList {
            ($0.conflicts, $0.total) = (reports, max(total, available))
            ($0.available, $0.isTotalEstimated) = (available, isEstimated || !caveats.isEmpty)
            $0.caveats = caveats.isEmpty ? nil : caveats
            if budget.isExceeded, let last = reports.last {
                $0.next = "\(last.decidedAtNs)\(last.id)"
            }
            ($0.forgotten, $0.silent) = (hasDropped, reading.silent.sorted())
        }
    }

    /// Returns the latest conflicts on one item in reachable regions.
    func latestConflicts(max limit: Int, table: String, key: JSONValue) async -> [SupervisorAPI
        .WriteConflictInfo]
    {
        var (entries, reading) = await self.refreshIndex {
            $0.latestConflicts(max: limit, table: table, key: key)
        }
        return await self.fetchReports(of: entries, snapshot: &reading)
    }

    /// Returns the conflict with an ID such as `c12`.
    public func conflict(withID id: String) async throws(APIError)
        -> SupervisorAPI.WriteConflictInfo
    {
        let number = id.hasPrefix("c") ? Int(id.dropFirst()) : nil
        var (entry, reading) = await self.refreshIndex { $0.conflict(withID: number ?? 0) }
        guard let entry else {
            throw APIError(404, "no conflict \(id) is known", hint: "atoll conflicts lists them.")
        }
        if let report = await self.fetchReports(of: [entry], snapshot: &reading).first {
            return report
        }
        throw APIError(
            409,
            "\(id) is recorded only in \(entry.regions.joined(separator: ", ")), where its "
                + "partition is unavailable",
            hint: "Try again when \"atoll status\" shows a leader there."
        )
    }

    /// Records the lengths of the ledgers, in case one disappears before the next refresh.
    public func recordLogLengths(_ summary: ClusterReplicationSummary) {
        let memberships = self.index?.totals.memberships
        self.index?.totals.update(from: summary)
        // A region can be abandoned while the cluster is down.
        if let index = self.index, index.totals.memberships != memberships {
            try? Files.write(Array(index.text.utf8), to: self.path)
        }
    }

    // MARK: Reading

    /// The leaders that can supply details after a refresh.
    private struct LeaderSnapshot {
        var ledgers: [ConflictIndex.ConflictLogID: NodeReplicationReport.Leader] = [:]
        /// The regions with a ledger that could not be read to its end.
        var silent: Set<String> = []

        mutating func markConflictLogUnreadable(_ ledger: ConflictIndex.ConflictLogID) {
            self.ledgers[ledger] = nil
            self.silent.insert(ledger.region)
        }
    }

    /// The most attempts to read the ledgers, because leaders may change during a read.
    private static let attemptsMax = 3

    /// Reads the new entries of all ledgers, and runs `query` on the updated index.
    private func refreshIndex<Value>(query: (ConflictIndex) -> Value) async -> (
        Value, LeaderSnapshot
    ) {
        await self.refreshLock.lock()
        defer { self.refreshLock.unlock() }
        // Move the index out, or every refresh would copy it.
        var index = self.index.take() ?? ConflictIndex(text: self.saved)
        var unread: Set<ConflictIndex.ConflictLogID> = []
        var summary = await self.nodes.poll()
        var isNew = false
        for attempt in 1...Self.attemptsMax {
            index.totals.update(from: summary)
            unread = await self.readConflictLogs(summary.ledgers, into: &index)
            let readable = Set(summary.ledgers.keys)
            if index.update(readable: readable, retention: self.retention, keeping: summary.isKept)
            {
                isNew = true
            }
            if unread.isEmpty || attempt == Self.attemptsMax { break }
            summary = await self.nodes.poll()
        }
        let silent = Set(summary.regionsWithUnreadableLedgers + unread.map(\.region))
        if silent.isEmpty { isNew = index.dropOrphanedConflictIDs() || isNew }
        if isNew || index.totals != self.savedTotals {
            try? Files.write(Array(index.text.utf8), to: self.path)
        }
        (self.index, self.savedTotals) = (index, index.totals)
        self.bytes = index.bytes
        self.highestNumber = index.highestNumber
        return (query(index), LeaderSnapshot(ledgers: summary.ledgers, silent: silent))
    }

    /// Reads every ledger to its end, and returns those for which that failed.
    private func readConflictLogs(
        _ ledgers: [ConflictIndex.ConflictLogID: NodeReplicationReport.Leader],
        into index: inout ConflictIndex
    ) async -> Set<ConflictIndex.ConflictLogID> {
        var unread: Set<ConflictIndex.ConflictLogID> = []
        for (ledger, lead) in ledgers {
            var after = max(index.readPosition(of: ledger), lead.conflictsDiscarded)
            while after < lead.conflicts {
                let page = await self.nodes.fetchSummaries(
                    node: lead.node,
                    partition: ledger.partition,
                    after: after
                )
                guard !page.isEmpty else {
                    unread.insert(ledger)
                    break
                }
                index.append(page, of: ledger)
                after = max(after + 1, index.readPosition(of: ledger))
            }
        }
        return unread
    }

    private var saved: String {
        String(decoding: (try? Files.read(self.path)) ?? [], as: UTF8.self)
    }

    /// Fetches each conflict's details from a reachable ledger.
    ///
    /// If a ledger stops responding, its conflicts are fetched from the other ledgers that have
    /// them.
    private func fetchReports(
        of entries: [ConflictIndex.IndexedConflict],
        snapshot reading: inout LeaderSnapshot
    ) async -> [SupervisorAPI.WriteConflictInfo] {
        var reports: [Int: SupervisorAPI.WriteConflictInfo] = [:]
        var fetched: Set<Int> = []
        while true {
            var wanted: [ConflictIndex.ConflictLogID: [UInt64: ConflictIndex.IndexedConflict]] = [:]
            for entry in entries where !fetched.contains(entry.number) {
                let position = entry.positions.first { reading.ledgers[$0.key] != nil }
                if let position { wanted[position.key, default: [:]][position.value] = entry }
            }
            guard !wanted.isEmpty else { return entries.compactMap { reports[$0.number] } }
            for (ledger, entries) in wanted {
                guard let lead = reading.ledgers[ledger] else { continue }
                let (found, isWhole) = await self.fetchReports(
                    of: entries,
                    in: ledger,
                    leader: lead
                )
                reports.merge(found) { $1 }
                fetched.formUnion(isWhole ? entries.values.map(\.number) : Array(found.keys))
                if !isWhole { reading.markConflictLogUnreadable(ledger) }
            }
        }
    }

    /// Fetches reports from one ledger, keyed by conflict number, and returns whether the read
    /// completed.
    private func fetchReports(
        of entries: [UInt64: ConflictIndex.IndexedConflict],
        in ledger: ConflictIndex.ConflictLogID,
        leader lead: NodeReplicationReport.Leader
    ) async -> ([Int: SupervisorAPI.WriteConflictInfo], isWhole: Bool) {
        var reports: [Int: SupervisorAPI.WriteConflictInfo] = [:]
        var numbers = entries.keys.sorted()[...]
        while let first = numbers.first {
            let page = await self.nodes.fetchEntries(
                node: lead.node,
                partition: ledger.partition,
                numbers: numbers
            )
            guard let last = page.last?.number else { return (reports, isWhole: false) }
            for record in page {
                guard let entry = entries[record.number] else { continue }
                reports[entry.number] = ConflictReportBuilder.makeReport(
                    for: entry,
                    record: record,
                    clocks: self.clocks.log
                )
            }
            numbers = numbers.drop { $0 <= max(first, last) }
        }
        return (reports, isWhole: true)
    }
}

extension ClusterReplicationSummary {
    /// The ledgers that can be read now, with their partitions' leaders.
    var ledgers: [ConflictIndex.ConflictLogID: NodeReplicationReport.Leader] {
        var ledgers: [ConflictIndex.ConflictLogID: NodeReplicationReport.Leader] = [:]
        for region in self.regionStates {
            for (id, partition) in region.partitions {
                guard let lead = partition.leader, lead.conflicts > 0 else { continue }
                ledgers[ConflictIndex.ConflictLogID(region: region.name, partition: id)] = lead
            }
        }
        return ledgers
    }

    /// Entries of all ledgers that can be read now.
    public var conflictsCounted: UInt64 { self.ledgers.values.reduce(0) { $0 + $1.conflicts } }

    /// The regions with a ledger that cannot be read, because no node responds or a partition has
    /// no leader.
    public var regionsWithUnreadableLedgers: [String] {
        self.regionStates.filter { region in
            !region.isResponding
                || region.tables.values.contains { table in
                    (table.serving + table.retired).map(\.id).contains { id in
                        // Nodes report no partitions for MRSC or single-region tables.
                        guard let known = region.partitions[id] else {
                            return table.regions.count > 1 && table.voters.isEmpty
                        }
                        return known.leader == nil
                    }
                }
        }.map(\.name)
    }

    /// A predicate for whether a ledger still has an entry; it returns true if that is unknown.
    var isKept: (ConflictIndex.ConflictLogID, UInt64) -> Bool {
        let leads = self.ledgers
        var existing: [String: Set<UInt64>] = [:]
        for region in self.regionStates where region.isResponding {
            existing[region.name] = Set(
                region.tables.keys.flatMap(region.sourcePartitions).map(\.id)
            )
        }
        return { ledger, number in
            guard existing[ledger.region]?.contains(ledger.partition) ?? true else { return false }
            return leads[ledger].map { number > $0.conflictsDiscarded } ?? true
        }
    }
}
