import Catalog
import DataModel
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// A snapshot on its way to a replica that the log cannot catch up: the log that is kept, then
/// every record of the group as it lies in this node's store.
struct OutgoingSnapshot {
    let group: PartitionID
    let peer: ReplicaID
    let view: SnapshotID
    /// Where the log began when the view was taken.
    let base: LogPosition
    let beginning: SnapshotBeginning
    /// It fills a replica that moves, and so is in no hurry.
    let isPaced: Bool
    /// Its next part waits for ``MoveTraffic``.
    var isHeld = false
    /// The last entry that was sent; the log goes as far as the items do.
    var sent: LogPosition
    /// The space and key after which to go on.
    var space: Space
    var after: [UInt8]?
    var sequence: UInt64 = 0
    var isLastSent = false
    var deadline: Instant

    func chunkBytes(_ settings: NodeSettings) -> Int {
        min(settings.snapshotChunkBytes, self.isPaced ? NodeLimits.moveChunkBytes : .max)
    }
}

extension SnapshotChunk {
    fileprivate var bytes: Int {
        self.entries.reduce(0) { $0 + $1.payload.count }
            + self.records.reduce(0) { $0 + $1.key.count + $1.value.count }
    }
}

extension Node {
    static let snapshotSpaces: [Space] = [.meta, .item, .ledger, .index, .transaction]

    mutating func beginSnapshot(_ group: GroupReplica, to peer: ReplicaID) {
        let id = group.id
        guard self.outgoingSnapshots.ids(where: { $0.group == id && $0.peer == peer }).isEmpty
        else { return }
        // What the turn under way applied, and then perhaps gave up, is not in the view yet: the
        // peer asks again.
        let base = group.logEnds.base
        guard self.outgoingSnapshots.count < NodeLimits.snapshotStreamsMax,
            let facts = StoredGroup(id, self.turn.storage).facts, base.index <= facts.applied
        else { return group.snapshotEnded(to: peer, succeeded: false, now: self.turn.now) }
        group.snapshotBegan(to: peer, asOf: facts.applied, now: self.turn.now)
        self.turn.storage.journal.hold(id)
        let stream = self.outgoingSnapshots.insert(
            OutgoingSnapshot(
                group: id,
                peer: peer,
                view: self.turn.store.openSnapshot(),
                base: base,
                beginning: SnapshotBeginning(
                    applied: facts.applied,
                    members: facts.members,
                    membersIndex: facts.membersIndex
                ),
                isPaced: self.catalog.isArriving(peer, in: group),
                sent: base,
                space: Self.snapshotSpaces[0],
                deadline: self.turn.now + GroupTiming.snapshotPatience
            )
        )
        self.sendChunk(stream)
    }

    /// Goes on with those that ``MoveTraffic`` has held back; who has waited longest goes first.
    mutating func resumeSnapshots() {
        let held = self.outgoingSnapshots.ids(where: \.isHeld).sorted {
            self.outgoingSnapshots[$0]!.deadline < self.outgoingSnapshots[$1]!.deadline
        }
        for stream in held { self.sendChunk(stream) }
    }

    /// Sends the next records, about a chunk's worth: one bounded step.
    private mutating func sendChunk(_ stream: UInt64) {
        guard var snapshot = self.outgoingSnapshots[stream],
            let group = self.groups[snapshot.group]
        else { return self.endSnapshot(stream, succeeded: false) }
        snapshot.isHeld = snapshot.isPaced && !self.moving.traffic.hasRoom
        if snapshot.isHeld {
            self.outgoingSnapshots[stream] = snapshot
            return
        }
        let previous = snapshot.sent
        var entries: [Entry] = []
        var records: [SnapshotChunk.Record] = []
        do throws(StoreError) {
            entries = try self.entries(&snapshot)
            if entries.isEmpty { try self.collect(&snapshot, into: &records) }
        } catch {
            self.turn.failure = error
            return self.endSnapshot(stream, succeeded: false)
        }
        snapshot.deadline = self.turn.now + GroupTiming.snapshotPatience
        let chunk = SnapshotChunk(
            group: snapshot.group,
            from: group.replica,
            to: snapshot.peer,
            term: group.term.value,
            base: snapshot.base,
            stream: stream,
            sequence: snapshot.sequence,
            isLast: snapshot.isLastSent,
            beginning: snapshot.sequence == 0 ? snapshot.beginning : nil,
            previous: previous,
            entries: entries,
            records: records
        )
        self.outgoingSnapshots[stream] = snapshot
        if snapshot.isPaced { self.moving.traffic.sent(chunk.bytes) }
        self.outbox.send(.snapshotChunk(chunk), to: snapshot.peer.node)
    }

    /// The next entries of the log; none once it is sent.
    private func entries(_ snapshot: inout OutgoingSnapshot) throws(StoreError) -> [Entry] {
        guard snapshot.sent.index < snapshot.beginning.applied else { return [] }
        let entries = try self.turn.storage.journal.entries(
            snapshot.group,
            snapshot.sent.index.next,
            through: min(
                snapshot.beginning.applied,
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

    private func collect(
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
                    value = Self.withoutStamp(key, value)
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
            guard let next = following.first(where: { !self.leavesOut($0) }) else {
                snapshot.isLastSent = true
                return
            }
            snapshot.space = next
            snapshot.after = nil
        }
    }

    /// ``Bug/snapshotWithoutEntries`` and ``Bug/snapshotWithoutMarks``.
    private func leavesOut(_ space: Space) -> Bool {
        space == .index && self.settings.bug == .snapshotWithoutEntries
            || space == .transaction && self.settings.bug == .snapshotWithoutMarks
    }

    /// ``Bug/snapshotWithoutStamps``: a record that anything replaces.
    private static func withoutStamp(_ key: [UInt8], _ value: [UInt8]) -> [UInt8] {
        guard let record = try? ItemRecord(value) else { return value }
        let stripped = ItemRecord(
            key: ItemKey(trusted: Array(key.dropFirst(8))),
            version: VersionVector(.zero),
            image: record.image,
            size: record.size
        )
        return stripped.bytes
    }

    mutating func snapshotChunkReceived(
        _ group: PartitionID,
        _ from: ReplicaID,
        _ stream: UInt64,
        _ sequence: UInt64
    ) {
        guard var snapshot = self.outgoingSnapshots[stream], snapshot.group == group,
            snapshot.peer == from, snapshot.sequence == sequence
        else { return }
        guard !snapshot.isLastSent else { return self.endSnapshot(stream, succeeded: true) }
        snapshot.sequence += 1
        self.outgoingSnapshots[stream] = snapshot
        self.sendChunk(stream)
    }

    mutating func endSnapshot(_ stream: UInt64, succeeded: Bool) {
        guard let snapshot = self.outgoingSnapshots.remove(stream) else { return }
        self.turn.store.closeSnapshot(snapshot.view)
        self.turn.storage.journal.release(snapshot.group)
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
        guard self.rhythm.isDue(every: 25) else { return }
        for case let group? in self.groups.slots { group.expireSnapshot(&self.turn) }
        for stream in self.outgoingSnapshots.ids(where: { $0.deadline <= self.turn.now }) {
            self.endSnapshot(stream, succeeded: false)
        }
    }

    // MARK: Receiving

    mutating func receive(_ chunk: SnapshotChunk) {
        guard let group = self.group(chunk.group, called: chunk.to),
            group.receive(chunk, &self.turn)
        else { return }
        if chunk.group == .catalog, chunk.beginning != nil { self.keepCatalog() }
        if self.catalog.isArriving(chunk.to, in: group) {
            self.moving.traffic.received(chunk.bytes)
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
