import PartitionStore
import Primitives

/// The items on a simulated disk, where flushed data survives a crash and corrupt records fail
/// reads.
final class SimulatedItemStore: ItemStore {
    private struct CorruptRecord {
        var space: StoreSpace
        var key: [UInt8]
    }

    private let live = MemoryStore(losesUnflushed: true)
    @exclusivity(unchecked) private var corruptRecords: [CorruptRecord] = []
    @exclusivity(unchecked) private var random: SplitMix64
    /// The mean number of commits between flushes.
    private let commitsPerFlush: UInt64

    init(seed: UInt64) {
        self.random = SplitMix64(seed: seed)
        self.commitsPerFlush = self.random.one(of: [20, 200, 2_000])
    }

    // MARK: The host

    var pendingBytes: Int { self.live.pendingBytes }

    func commit(turn: UInt64) throws(StoreError) {
        try self.live.commit(turn: turn)
        if self.random.chance(1, outOf: self.commitsPerFlush) { self.live.flush() }
    }

    func flushedTurn() -> UInt64 { self.live.flushedTurn() }
    func flush() { self.live.flush() }

    /// Discards unflushed data after a crash.
    ///
    /// With `isHalf`, the metadata survives although the items do not.
    func processDied(isHalf: Bool) {
        var counts: [(key: [UInt8], value: [UInt8])] = []
        if isHalf {
            self.eachRecord(.meta, from: [], to: nil) { key, value in
                counts.append((Array(key), Array(value)))
                return true
            }
        }
        self.live.crash()
        for (key, value) in counts { self.live.write(.meta, key, value) }
    }

    /// Returns a copy of the store, or nil if a record is corrupt.
    func checkpoint() -> MemoryStore? { self.isCorrupt ? nil : self.live.checkpoint() }

    /// Visits records regardless of corruption, for checkers rather than nodes.
    func eachRecord(
        _ space: StoreSpace,
        from: [UInt8],
        to: [UInt8]?,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        try? self.live.scan(space, from: from, to: to, reverse: false, visit)
    }

    // MARK: Store

    func get(_ space: StoreSpace, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        if !self.corruptRecords.isEmpty { try self.throwIfCorrupt(space, from: key, to: key + [0]) }
        return try self.live.get(space, key)
    }

    func scan(
        _ space: StoreSpace,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        if !self.corruptRecords.isEmpty { try self.throwIfCorrupt(space, from: from, to: to) }
        try self.live.scan(space, from: from, to: to, reverse: reverse, visit)
    }

    func put(_ space: StoreSpace, _ key: consuming [UInt8], _ value: consuming [UInt8]) {
        if !self.corruptRecords.isEmpty { self.clearCorruption(space, from: key, to: key + [0]) }
        self.live.put(space, key, value)
    }

    func delete(_ space: StoreSpace, _ key: [UInt8]) {
        if !self.corruptRecords.isEmpty { self.clearCorruption(space, from: key, to: key + [0]) }
        self.live.delete(space, key)
    }

    func deleteRange(_ space: StoreSpace, from: [UInt8], to: [UInt8]) {
        if !self.corruptRecords.isEmpty { self.clearCorruption(space, from: from, to: to) }
        self.live.deleteRange(space, from: from, to: to)
    }

    func openSnapshot() -> SnapshotID { self.live.openSnapshot() }

    func closeSnapshot(_ snapshot: SnapshotID) { self.live.closeSnapshot(snapshot) }

    func scan(
        snapshot: SnapshotID,
        _ space: StoreSpace,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        if !self.corruptRecords.isEmpty { try self.throwIfCorrupt(space, from: from, to: to) }
        try self.live.scan(snapshot: snapshot, space, from: from, to: to, reverse: reverse, visit)
    }

    // MARK: Corruption

    var isCorrupt: Bool { !self.corruptRecords.isEmpty }

    /// Corrupts the first record at or after a key.
    ///
    /// - Returns: False if the key space is empty.
    func corruptRecord(_ space: StoreSpace, near key: [UInt8]) -> Bool {
        var found: [UInt8]?
        for start in [key, []] where found == nil {
            self.eachRecord(space, from: start, to: nil) { key, _ in
                found = Array(key)
                return false
            }
        }
        guard let found else { return false }
        self.corruptRecords.append(CorruptRecord(space: space, key: found))
        return true
    }

    private func throwIfCorrupt(_ space: StoreSpace, from: [UInt8], to: [UInt8]?) throws(StoreError) {
        for record in self.corruptRecords where Self.isInside(record, space, from, to) {
            throw .corrupt("a record fails its checksum")
        }
    }

    /// Marks overwritten records as intact.
    private func clearCorruption(_ space: StoreSpace, from: [UInt8], to: [UInt8]) {
        self.corruptRecords.removeAll { Self.isInside($0, space, from, to) }
    }

    private static func isInside(
        _ record: CorruptRecord,
        _ space: StoreSpace,
        _ from: [UInt8],
        _ to: [UInt8]?
    ) -> Bool {
        guard record.space == space else { return false }
        if record.key.lexicographicallyPrecedes(from) { return false }
        guard let to else { return true }
        return record.key.lexicographicallyPrecedes(to)
    }
}
