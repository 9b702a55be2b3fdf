import Catalog
public import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// A function invocation that the host makes and reports with ``Event/functionReturned(_:_:)``.
public struct FunctionCall: Sendable {
    public var id: UInt64
    /// Its address or name.
    public var function: String
    public var source: StreamSummary
    public var event: FunctionEvent
}

/// A trigger as the catalog has it.
public struct KnownTrigger: Sendable {
    public var description: TriggerDescription
    /// The number of partitions that the trigger reads.
    public var partitions: Int
    /// Whether the stream was disabled, so that no more changes arrive.
    public var hasEnded: Bool
    /// Whether the table was deleted.
    public var isOrphaned: Bool
}

/// The triggers of all partitions that this node leads, and the calls that they make.
struct TriggerController {
    private struct Call {
        var partition: PartitionID
        var trigger: UInt64
        var began: Instant
        var changes = 0
        /// Whether the call reports discarded changes to the on-failure destination.
        var isReport = false
    }

    /// The region's name, for events and names of triggers.
    private let region: String
    /// The changes processed since the host last collected them, or nil if recording is off.
    private var deliveries: [DeliveryRecord]?
    private(set) var readers: [TriggerReader] = []
    private var calls = SlotTable<Call>()
    /// The number of failure reports among the calls.
    private var reportCount = 0
    /// The reader that is served first; it rotates while the node is at its limit of calls.
    private var firstInLine = 0
    private(set) var journal = TriggerJournal()
    private(set) var duplicateRules: [DuplicateRule] = []

    init(region: String, recordsDeliveries: Bool) {
        self.region = region
        self.deliveries = recordsDeliveries ? [] : nil
    }

    mutating func tick(
        _ timers: NodeTimers,
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: inout Turn,
        _ outbox: inout Outbox
    ) {
        if timers.isDue(every: 5) { self.reconcileReaders(catalog, groups, &turn, &outbox) }
        self.step(catalog, groups, &turn, &outbox)
    }

    /// Replaces the rules for duplicate deliveries; a rule that stays keeps its counters.
    mutating func setDuplicateRules(_ rules: [DuplicateRule]) {
        self.duplicateRules = rules.map { rule in
            self.duplicateRules.first { $0.id == rule.id && $0.filter == rule.filter } ?? rule
        }
    }

    // MARK: Readers

    /// Opens and closes readers to match the catalog's triggers in locally led partitions.
    private mutating func reconcileReaders(
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: inout Turn,
        _ outbox: inout Outbox
    ) {
        var wanted: [TriggerReader] = []
        for position in catalog.tables.indices
        where catalog.tables[position].hasStreamReaders {
            wanted += self.readers(of: catalog.tables[position], catalog, groups, &turn)
        }
        // Changes made before a table was deleted are still delivered.
        for table in catalog.sealedTables where table.hasStreamReaders {
            wanted += self.readers(of: table, catalog, groups, &turn)
        }
        // Cancel the calls of closed readers; the next reader repeats them.
        for reader in self.readers where !wanted.contains(where: { $0.isSame(as: reader) }) {
            for call in reader.calls where self.calls.remove(call) != nil {
                outbox.add(.cancelInvocation(call))
            }
        }
        self.readers = wanted
    }

    private func readers(
        of table: TableRecord,
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: inout Turn
    ) -> [TriggerReader] {
        var wanted: [TriggerReader] = []
        let triggers = table.streamReaders.filter(\.settings.isEnabled)
        for partition in catalog.partitionsWithWrites(of: table.id) {
            guard let group = groups[partition: partition.id], group.isReadyLeader else { continue }
            let done = catalog.lineage.retirement(of: partition.id)?.triggersDone ?? []
            for trigger in triggers where !done.contains(trigger.number) {
                if var reader = self.reader(of: trigger.number, in: partition.id) {
                    reader.trigger = trigger
                    wanted.append(reader)
                    continue
                }
                do throws(StreamReadError) {
                    if let reader = try TriggerReader(trigger, group) { wanted.append(reader) }
                } catch {
                    Self.handleReadError(error, &turn)
                }
            }
        }
        return wanted
    }

    /// Fails the turn on a storage error; a trimmed shard is retried without blocking other
    /// readers.
    private static func handleReadError(_ error: StreamReadError, _ turn: inout Turn) {
        if case .store(let failure) = error { turn.failure = failure }
    }

    private func readerIndex(of trigger: UInt64, in partition: PartitionID) -> Int? {
        self.readers.firstIndex { $0.trigger.number == trigger && $0.partition == partition }
    }

    private func reader(of trigger: UInt64, in partition: PartitionID) -> TriggerReader? {
        self.readerIndex(of: trigger, in: partition).map { self.readers[$0] }
    }

    /// Whether a trigger has had all changes of a retired partition that is led here.
    func isDone(_ trigger: Trigger, in group: PartitionReplica) -> Bool {
        self.reader(of: trigger.number, in: group.id)?.isDone(group)
            ?? !group.shards.contains(where: trigger.reads)
    }

    // MARK: Calls

    /// Reads new changes and starts the due invocations of all triggers.
    mutating func step(
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: inout Turn,
        _ outbox: inout Outbox
    ) {
        let first = self.firstInLine
        var isFull = false
        for offset in self.readers.indices {
            let index = (first + offset) % self.readers.count
            let partition = self.readers[index].partition
            guard let group = groups[partition: partition], group.isReadyLeader,
                let table = catalog.table(streamedBy: partition)
            else { continue }
            do throws(StreamReadError) {
                try self.readers[index].read(group, table, in: self.region, turn.clocks)
            } catch {
                Self.handleReadError(error, &turn)
            }
            defer { self.checkpoint(index, group, catalog.version, &turn) }
            let bug = turn.settings.bug
            guard
                Self.canInvoke(partition, groups, turn.peers, now: turn.now)
                    || bug == .callWithoutLease,
                !self.awaitsReports(self.readers[index]),
                !group.lineage.blocksTrigger(self.readers[index].trigger.number)
                    || bug == .heirOvertakesTrigger
            else { continue }
            for event in self.readers[index].discardExpired(wall: turn.wall, now: turn.now, bug) {
                // A failure report is not retried, because its destination may not exist.
                outbox.add(.invokeFunction(self.makeCall(event, index, table, turn.clocks)))
            }
            let due = self.readers[index].dueEvents(now: turn.now, wall: turn.wall)
            for (served, (lane, event)) in due.enumerated() {
                guard self.calls.count - self.reportCount < TriggerLimits.callsMax else {
                    if !isFull { (self.firstInLine, isFull) = (index + min(served, 1), true) }
                    break
                }
                let call = self.makeCall(event, index, table, turn.clocks)
                self.readers[index].markInvoked(lane: lane, call: call.id, now: turn.now)
                outbox.add(.invokeFunction(call))
            }
        }
    }

    /// Returns whether a partition may start invocations.
    ///
    /// A deposed leader would deliver old changes after newer ones. A node without a catalog leader
    /// might invoke a trigger that was removed.
    private static func canInvoke(
        _ partition: PartitionID,
        _ groups: GroupTable,
        _ peers: Peers,
        now: Instant
    ) -> Bool {
        groups[partition]?.hasLeaderLease(peers, now: now) == true && groups[.catalog]?.leader != nil
    }

    /// Returns whether a reader must wait because too many failure reports are in flight.
    ///
    /// Other readers' reports block it only once the node-wide limit is reached.
    private func awaitsReports(_ reader: TriggerReader) -> Bool {
        guard self.reportCount >= TriggerLimits.reportsMax, reader.trigger.settings.onFailure != nil
        else { return false }
        guard self.reportCount < TriggerLimits.allReportsMax else { return true }
        let own = self.calls.ids {
            $0.isReport && $0.trigger == reader.trigger.number && $0.partition == reader.partition
        }
        return own.count >= TriggerLimits.reportsMax
    }

    private mutating func makeCall(
        _ event: FunctionEvent,
        _ index: Int,
        _ table: TableRecord,
        _ clocks: Clocks
    ) -> FunctionCall {
        let (reader, now) = (self.readers[index], clocks.now)
        var event = event
        var call = Call(partition: reader.partition, trigger: reader.trigger.number, began: now)
        let settings = reader.trigger.settings
        var function = settings.function
        switch event {
        case .changes(let changes, _, _), .exported(let changes, _): call.changes = changes.count
        case .abandoned(var batch):
            batch.mapping = reader.trigger.id(in: self.region, table.id)
            batch.discardedAt = clocks.wall
            event = .abandoned(batch)
            call.isReport = true
            self.reportCount += 1
            function = settings.onFailure ?? ""
        }
        return FunctionCall(
            id: self.calls.insert(call),
            function: function,
            source: table.summary(ofStream: reader.trigger.stream, in: self.region),
            event: event
        )
    }

    var hasCalls: Bool { self.calls.count > 0 }

    /// Returns whether a call is still needed and cannot be out of order; failure reports have no
    /// order.
    func mayBegin(_ id: UInt64, _ groups: GroupTable, _ peers: Peers, now: Instant) -> Bool {
        guard let call = self.calls[id] else { return false }
        return call.isReport || Self.canInvoke(call.partition, groups, peers, now: now)
    }

    /// Cancels a call that has not left the node, and makes its batch due again.
    mutating func cancelCall(_ id: UInt64) {
        guard let call = self.calls.remove(id), let index = self.readerIndex(of: call.trigger, in: call.partition)
        else { return }
        self.readers[index].cancelCall(id)
    }

    /// Handles the result of an invocation and starts the next ones.
    mutating func handleResponse(
        _ id: UInt64,
        _ response: FunctionResponse,
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: inout Turn,
        _ outbox: inout Outbox
    ) {
        for report in self.finishCall(response, of: id, catalog, turn.clocks) {
            outbox.add(.invokeFunction(report))
        }
        self.step(catalog, groups, &turn, &outbox)
    }

    /// Records an invocation's result, and returns the failure reports for any discarded changes.
    private mutating func finishCall(
        _ response: FunctionResponse,
        of id: UInt64,
        _ catalog: Catalog,
        _ clocks: Clocks
    ) -> [FunctionCall] {
        let now = clocks.now
        guard let call = self.calls.remove(id) else { return [] }
        if call.isReport {
            self.reportCount -= 1
            guard case .failed(let text) = response,
                let index = self.readerIndex(of: call.trigger, in: call.partition)
            else { return [] }
            self.readers[index].counters.reportError = text
            return []
        }
        guard let index = self.readerIndex(of: call.trigger, in: call.partition),
            let table = catalog.table(streamedBy: call.partition)
        else { return [] }
        var (rules, region) = (self.duplicateRules, self.region)
        let duplicate = self.readers[index].duplicate(after: response, of: id) { batch in
            // Every rule counts the batch, and the oldest that is due repeats it.
            rules.indices.reduce(false) { isHit, rule in
                rules[rule].hits(batch, of: table.name, in: region, isAvailable: !isHit) || isHit
            }
        }
        self.duplicateRules = rules
        let outcome = duplicate ?? self.readers[index].handleResponse(response, of: id, now: now)
        let trigger = self.readers[index].trigger
        if trigger.export == nil {
            self.deliveries?.append(
                contentsOf: outcome.processed.compactMap { DeliveryRecord($0, call.partition, table) }
            )
        }
        let rejection: String? = if case .rejected(let text) = response { text } else { nil }
        self.journal.append(
            TriggerJournal.Entry(
                trigger: trigger.id(in: self.region, table.id),
                table: table.name,
                function: trigger.settings.function,
                began: call.began,
                ended: now,
                changes: call.changes,
                error: rejection ?? self.readers[index].counters.lastError
            )
        )
        return outcome.failureReports.map { self.makeCall($0, index, table, clocks) }
    }

    private mutating func checkpoint(
        _ index: Int,
        _ group: PartitionReplica,
        _ catalog: UInt64,
        _ turn: inout Turn
    ) {
        let bug = turn.settings.bug
        guard let reached = self.readers[index].dueCheckpoint(now: turn.now, catalog: catalog, bug),
            group.proposeCheckpoint(reached, &turn)
        else { return }
        self.readers[index].markCheckpointed(reached, now: turn.now)
    }

    // MARK: Reports

    /// Returns the changes that functions processed since the last call.
    mutating func takeDeliveries() -> [DeliveryRecord] {
        guard self.deliveries?.isEmpty == false else { return [] }
        defer { self.deliveries = [] }
        return self.deliveries ?? []
    }

    /// All triggers that the catalog names, read here or not.
    func knownTriggers(_ catalog: Catalog) -> [KnownTrigger] {
        (catalog.sealedTables + catalog.tables).flatMap { table in
            table.streamReaders.map { trigger in
                KnownTrigger(
                    description: trigger.description(in: self.region, table),
                    partitions: catalog.partitionsWithWrites(of: table.id).count,
                    hasEnded: catalog.table(table.id) == nil
                        || trigger.export == nil
                            && trigger.stream != table.settings.stream?.enabledAt,
                    isOrphaned: catalog.table(table.id) == nil
                )
            }
        }
    }

    func reports(_ catalog: Catalog, _ groups: GroupTable, _ peers: Peers, now: Instant)
        -> [TriggerReport]
    {
        self.readers.compactMap { reader in
            guard let table = catalog.table(streamedBy: reader.partition) else { return nil }
            let group = groups[partition: reader.partition]
            return TriggerReport(
                reader,
                id: reader.trigger.id(in: self.region, table.id),
                isBehind: reader.read.entry <= group?.partition.storeCursor.index ?? 0,
                isCurrent: Self.canInvoke(reader.partition, groups, peers, now: now)
            )
        } + self.retiredReports(catalog, groups, peers, now: now)
    }

    /// Returns the final counters of triggers that have finished retired partitions.
    private func retiredReports(_ catalog: Catalog, _ groups: GroupTable, _ peers: Peers, now: Instant)
        -> [TriggerReport]
    {
        catalog.lineage.retired.flatMap { retired -> [TriggerReport] in
            guard let group = groups[partition: retired.id], group.isActiveLeader(peers, now: now),
                let table = catalog.liveOrSealedTable(retired.table)
            else { return [] }
            return table.streamReaders
                .filter { $0.settings.isEnabled && retired.triggersDone.contains($0.number) }
                .map { trigger in
                    let state = group.partition.readers[trigger.number]?.state ?? []
                    return TriggerReport(
                        id: trigger.id(in: self.region, table.id),
                        partition: retired.id,
                        counters: TriggerReader.checkpointState(state).0
                    )
                }
        }
    }
}
