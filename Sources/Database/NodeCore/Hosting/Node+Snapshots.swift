import Catalog
import DataModel
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// A snapshot being sent to a replica that cannot catch up from the log.
///
/// It carries the retained log, then all of the group's stored records.
struct OutgoingSnapshot {
    let group: PartitionID
    let peer: ReplicaID
    let view: SnapshotID
    /// The log's base when the store snapshot was opened.
    let base: LogPosition
    let header: RaftSnapshotHeader
    /// Whether the snapshot is for a replica move, and therefore rate-limited.
    let isThrottled: Bool
    /// Whether the next chunk is waiting for the ``RebalanceThrottle``.
    var isHeld = false
    /// The last entry sent; entries are sent up to the snapshot's applied index.
    var sent: LogPosition
    /// The key space in which sending resumes, after the key `after`.
    var space: StoreSpace
    var after: [UInt8]?
    var sequence: UInt64 = 0
    var isLastSent = false
    var deadline: Instant

    func chunkBytes(_ settings: NodeSettings) -> Int {
        min(settings.snapshotChunkBytes, self.isThrottled ? NodeLimits.moveChunkBytes : .max)
    }
}

extension SnapshotChunk {
    fileprivate var bytes: Int {
        self.entries.reduce(0) { $0 + $1.payload.count }
            + self.records.reduce(0) { $0 + $1.key.count + $1.value.count }
    }
}

extension Node {
    static let snapshotSpaces: [StoreSpace] = [.meta, .item, .ledger, .index, .transaction]

    mutating func beginSnapshot(_ group: GroupReplica, to peer: ReplicaID) {
        let id = group.id
        guard self.outgoingSnapshots.ids(where: { $0.group == id && $0.peer == peer }).isEmpty
        else { return }
        // Entries applied, and perhaps compacted, in this turn are not in the store yet. In that
        // case the snapshot fails and is requested again.
        let base = group.logBounds.base
        guard self.outgoingSnapshots.count < NodeLimits.snapshotStreamsMax,
            let metadata = StoredGroup(id, self.turn.storage).metadata, base.index <= metadata.applied
        else { return group.snapshotEnded(to: peer, succeeded: false, now: self.turn.now) }
        group.snapshotBegan(to: peer, asOf: metadata.applied, now: self.turn.now)
        self.turn.storage.journal.pinLog(id)
        let stream = self.outgoingSnapshots.insert(
            OutgoingSnapshot(
                group: id,
                peer: peer,
                view: self.turn.store.openSnapshot(),
                base: base,
                header: RaftSnapshotHeader(
                    applied: metadata.applied,
                    members: metadata.members,
                    membersIndex: metadata.membersIndex
                ),
                isThrottled: self.catalog.isArriving(peer, in: group),
                sent: base,
                space: Self.snapshotSpaces[0],
                deadline: self.turn.now + GroupTiming.snapshotTimeout
            )
        )
        self.sendSnapshotChunk(stream)
    }

    /// Resumes throttled snapshots, starting with the one that has waited longest.
    mutating func resumeSnapshots() {
        let held = self.outgoingSnapshots.ids(where: \.isHeld).sorted {
            self.outgoingSnapshots[$0]!.deadline < self.outgoingSnapshots[$1]!.deadline
        }
        for stream in held { self.sendSnapshotChunk(stream) }
    }

    /// Sends the next chunk of a snapshot.
    private mutating func sendSnapshotChunk(_ stream: UInt64) {
        guard var snapshot = self.outgoingSnapshots[stream],
            let group = self.groups[snapshot.group]
        else { return self.endSnapshot(stream, succeeded: false) }
        snapshot.isHeld = snapshot.isThrottled && !self.rebalancer.traffic.canSend
        if snapshot.isHeld {
            self.outgoingSnapshots[stream] = snapshot
            return
        }
        let previous = snapshot.sent
        var entries: [Entry] = []
        var records: [SnapshotChunk.Record] = []
        do throws(StoreError) {
            entries = try self.readSnapshotEntries(&snapshot)
            if entries.isEmpty { try self.readSnapshotRecords(&snapshot, into: &records) }
        } catch {
            self.turn.failure = error
            return self.endSnapshot(stream, succeeded: false)
        }
        snapshot.deadline = self.turn.now + GroupTiming.snapshotTimeout
        let chunk = SnapshotChunk(
            group: snapshot.group,
            from: group.replica,
            to: snapshot.peer,
            term: group.term.value,
            base: snapshot.base,
            stream: stream,
            sequence: snapshot.sequence,
            isLast: snapshot.isLastSent,
            header: snapshot.sequence == 0 ? snapshot.header : nil,
            previous: previous,
            entries: entries,
            records: records
        )
        self.outgoingSnapshots[stream] = snapshot
        if snapshot.isThrottled { self.rebalancer.traffic.recordSent(chunk.bytes) }
        self.outbox.send(.snapshotChunk(chunk), to: snapshot.peer.node)
    }

    /// Returns the next log entries, or none once the whole log is sent.
    private func readSnapshotEntries(_ snapshot: inout OutgoingSnapshot) throws(StoreError) -> [Entry] {
        guard snapshot.sent.index < snapshot.header.applied else { return [] }
        let entries = try self.turn.storage.journal.entries(
            snapshot.group,
            snapshot.sent.index.next,
            through: min(
                snapshot.header.applied,
                snapshot.sent.index.advanced(by: ConsensusLimits.appendEntriesMax)
            ),
            bytesMax: snapshot.chunkBytes(self.settings)
        )
        guard let entries, let last = entries.last else {
            throw .corrupt("the log of group \(snapshot.group.number) lacks entries that it has")
        }
        snapshot.sent = last.position
        return entries
    }

    private func readSnapshotRecords(
        _ snapshot: inout OutgoingSnapshot,
        into records: inout [SnapshotChunk.Record]
    ) throws(StoreError) {
        var bytes = 0
        let bytesMax = snapshot.chunkBytes(self.settings)
        let end = PartitionKeys.end(snapshot.group)
        while bytes < bytesMax {
            let space = snapshot.space
            let start = snapshot.after.map { $0 + [0] } ?? PartitionKeys.prefix(snapshot.group)
            var last: [UInt8]?
            try self.turn.store.scan(
                snapshot: snapshot.view,
                space,
                from: start,
                to: end,
                reverse: false
            ) { key, value in
                let key = Array(key)
                last = key
                var value = Array(value)
                if self.settings.bug == .snapshotWithoutStamps, space == .item {
                    value = Self.withoutTimestamp(key: key, value: value)
                }
                records.append(.init(space: space.rawValue, key: key, value: value))
                bytes += key.count + value.count
                return bytes < bytesMax
            }
            if bytes >= bytesMax {
                snapshot.after = last
                return
            }
            let following = Self.snapshotSpaces.drop { $0 != space }.dropFirst()
            guard let next = following.first(where: { !self.isOmittedByBug($0) }) else {
                snapshot.isLastSent = true
                return
            }
            snapshot.space = next
            snapshot.after = nil
        }
    }

    /// Implements ``Bug/snapshotWithoutEntries`` and ``Bug/snapshotWithoutMarks``.
    private func isOmittedByBug(_ space: StoreSpace) -> Bool {
        space == .index && self.settings.bug == .snapshotWithoutEntries
            || space == .transaction && self.settings.bug == .snapshotWithoutMarks
    }

    /// Implements ``Bug/snapshotWithoutStamps`` by making a record lose every conflict.
    private static func withoutTimestamp(key: [UInt8], value: [UInt8]) -> [UInt8] {
        guard let record = try? ItemRecord(value) else { return value }
        let stripped = ItemRecord(
            key: ItemKey(trusted: Array(key.dropFirst(8))),
            version: VersionVector(.zero),
            image: record.image,
            size: record.size
        )
        return stripped.bytes
    }

    mutating func handleSnapshotAck(
        _ group: PartitionID,
        from: ReplicaID,
        stream: UInt64,
        sequence: UInt64
    ) {
        guard var snapshot = self.outgoingSnapshots[stream], snapshot.group == group,
            snapshot.peer == from, snapshot.sequence == sequence
        else { return }
        guard !snapshot.isLastSent else { return self.endSnapshot(stream, succeeded: true) }
        snapshot.sequence += 1
        self.outgoingSnapshots[stream] = snapshot
        self.sendSnapshotChunk(stream)
    }

    mutating func endSnapshot(_ stream: UInt64, succeeded: Bool) {
        guard let snapshot = self.outgoingSnapshots.remove(stream) else { return }
        self.turn.store.closeSnapshot(snapshot.view)
        self.turn.storage.journal.unpinLog(snapshot.group)
        guard let group = self.groups[snapshot.group] else { return }
        group.snapshotEnded(to: snapshot.peer, succeeded: succeeded, now: self.turn.now)
        self.turn.schedule.markDirty(group)
    }

    mutating func cancelSnapshots(of group: PartitionID) {
        for stream in self.outgoingSnapshots.ids(where: { $0.group == group }) {
            self.endSnapshot(stream, succeeded: false)
        }
    }

    mutating func expireSnapshots() {
        guard self.timers.isDue(every: 25) else { return }
        for case let group? in self.groups.slots { group.expireSnapshot(&self.turn) }
        for stream in self.outgoingSnapshots.ids(where: { $0.deadline <= self.turn.now }) {
            self.endSnapshot(stream, succeeded: false)
        }
    }

    // MARK: Receiving

    mutating func receive(_ chunk: SnapshotChunk) {
        guard let group = self.findOrCreateReplica(chunk.group, as: chunk.to),
            group.receive(chunk, &self.turn)
        else { return }
        if chunk.group == .catalog, chunk.header != nil { self.preserveCatalog() }
        if self.catalog.isArriving(chunk.to, in: group) {
            self.rebalancer.traffic.recordReceived(chunk.bytes)
        }
        self.outbox.send(
            .snapshotReceived(
                chunk.group,
                from: chunk.to,
                stream: chunk.stream,
                sequence: chunk.sequence
            ),
            to: chunk.from.node
        )
    }
}
