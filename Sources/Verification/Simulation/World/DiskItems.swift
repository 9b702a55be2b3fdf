import PartitionStore
import Primitives

/// The items on a simulated disk: what the process flushed outlives it, and a record that rotted
/// fails its checksum when it is read.
final class DiskItems: ItemStore {
    private struct Rotten {
        var space: Space
        var key: [UInt8]
    }

    private let live = MemoryStore(losesUnflushed: true)
    @exclusivity(unchecked) private var rotten: [Rotten] = []
    @exclusivity(unchecked) private var random: SplitMix64
    /// A flush comes after so many commits, about.
    private let commitsOfFlush: UInt64

    init(seed: UInt64) {
        self.random = SplitMix64(seed: seed)
        self.commitsOfFlush = self.random.one(of: [20, 200, 2_000])
    }

    // MARK: The host

    var pendingBytes: Int { self.live.pendingBytes }

    func commit(turn: UInt64) throws(StoreError) {
        try self.live.commit(turn: turn)
        if self.random.chance(1, outOf: self.commitsOfFlush) { self.live.flush() }
    }

    func flushedTurn() -> UInt64 { self.live.flushedTurn() }
    func flush() { self.live.flush() }

    /// The process died, and what it had not flushed with it.
    ///
    /// With `isHalf` what counts say was flushed, and the items were not.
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

    /// Nil where something has rotted.
    func checkpoint() -> MemoryStore? { self.isRotten ? nil : self.live.checkpoint() }

    /// What lies there, sound or not: for who judges the cluster, not for its nodes.
    func eachRecord(
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        try? self.live.scan(space, from: from, to: to, reverse: false, visit)
    }

    // MARK: Store

    func get(_ space: Space, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        if !self.rotten.isEmpty { try self.check(space, from: key, to: key + [0]) }
        return try self.live.get(space, key)
    }

    func scan(
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        if !self.rotten.isEmpty { try self.check(space, from: from, to: to) }
        try self.live.scan(space, from: from, to: to, reverse: reverse, visit)
    }

    func put(_ space: Space, _ key: consuming [UInt8], _ value: consuming [UInt8]) {
        if !self.rotten.isEmpty { self.rewrite(space, from: key, to: key + [0]) }
        self.live.put(space, key, value)
    }

    func delete(_ space: Space, _ key: [UInt8]) {
        if !self.rotten.isEmpty { self.rewrite(space, from: key, to: key + [0]) }
        self.live.delete(space, key)
    }

    func deleteRange(_ space: Space, from: [UInt8], to: [UInt8]) {
        if !self.rotten.isEmpty { self.rewrite(space, from: from, to: to) }
        self.live.deleteRange(space, from: from, to: to)
    }

    func openSnapshot() -> SnapshotID { self.live.openSnapshot() }

    func closeSnapshot(_ snapshot: SnapshotID) { self.live.closeSnapshot(snapshot) }

    func scan(
        snapshot: SnapshotID,
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        if !self.rotten.isEmpty { try self.check(space, from: from, to: to) }
        try self.live.scan(snapshot: snapshot, space, from: from, to: to, reverse: reverse, visit)
    }

    // MARK: Rot

    var isRotten: Bool { !self.rotten.isEmpty }

    /// Lets one record rot; the record is the first at or after a drawn place.
    ///
    /// - Returns: false when the space is empty.
    func rot(_ space: Space, near key: [UInt8]) -> Bool {
        var found: [UInt8]?
        for start in [key, []] where found == nil {
            self.eachRecord(space, from: start, to: nil) { key, _ in
                found = Array(key)
                return false
            }
        }
        guard let found else { return false }
        self.rotten.append(Rotten(space: space, key: found))
        return true
    }

    private func check(_ space: Space, from: [UInt8], to: [UInt8]?) throws(StoreError) {
        for record in self.rotten where Self.isInside(record, space, from, to) {
            throw .corrupt("a record fails its checksum")
        }
    }

    /// A record that is written again is sound.
    private func rewrite(_ space: Space, from: [UInt8], to: [UInt8]) {
        self.rotten.removeAll { Self.isInside($0, space, from, to) }
    }

    private static func isInside(
        _ record: Rotten,
        _ space: Space,
        _ from: [UInt8],
        _ to: [UInt8]?
    ) -> Bool {
        guard record.space == space else { return false }
        if record.key.lexicographicallyPrecedes(from) { return false }
        guard let to else { return true }
        return record.key.lexicographicallyPrecedes(to)
    }
}
