import Primitives

/// A family of keys in a node's store; its raw value is the first byte of every stored key.
public enum Space: UInt8, CaseIterable, Sendable {
    /// Partitions' counters, cursors and digests.
    case meta = 1
    /// Items and tombstones.
    case item = 3
    /// Writes that lost to a later stamp.
    case ledger = 4
    /// Entries of local indexes, and the sizes of item collections.
    case index = 5
    /// Marks that transactions have set, what was decided about them, and their clients' tokens.
    case transaction = 6
}

/// What storage can fail with; the node decides whether to retry, reject or stop.
public enum StoreError: Error, Equatable, Sendable {
    case io(String)
    case corrupt(String)
    case noSpace(String)

    public var message: String {
        switch self {
        case .io(let text), .corrupt(let text), .noSpace(let text): text
        }
    }

    /// Something is whole by its checksum, and of a kind that this binary does not know.
    ///
    /// That is no damage: to begin the node anew would not help.
    public static func later(_ what: String) -> StoreError {
        .io(
            "\(what) is of a newer Atoll (this one reads \(Formats.own.readText)); start that one"
        )
    }
}

/// An open, consistent view of everything that was committed when it was opened.
public struct SnapshotID: Hashable, Sendable {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
}

/// What can be read of a store, or of a copy of one.
public protocol ReadableStore: AnyObject {
    /// The committed value of a key, or nil.
    func get(_ space: Space, _ key: [UInt8]) throws(StoreError) -> [UInt8]?

    /// Visits the committed keys in `from..<to` in ascending order, or descending when `reverse`.
    ///
    /// - Parameters:
    ///   - space: the family of keys.
    ///   - from: the lowest key visited.
    ///   - to: above the highest key visited; nil for the end of the space.
    ///   - reverse: from the highest key down.
    ///   - visit: takes key (without the space byte) and value, valid inside the call only; returns
    ///     false to stop.
    /// - Throws: what the disk answered.
    func scan(
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError)
}

/// Where a node keeps everything that must outlive its process.
///
/// Writes collect in one pending batch, which the host commits once per loop turn, so that a turn
/// costs one write (and at most one sync) however many partitions moved. Reads and scans see only
/// what was committed: whoever needs its own pending writes keeps them in memory until then. Within
/// the batch the order of calls holds: a later put wins over an earlier deletion of its range.
public protocol Store: ReadableStore {
    /// Adds to the pending batch: the value of a key.
    func put(_ space: Space, _ key: consuming [UInt8], _ value: consuming [UInt8])

    /// Adds to the pending batch: the removal of a key.
    func delete(_ space: Space, _ key: [UInt8])

    /// Adds to the pending batch: the removal of every key in `from..<to`.
    func deleteRange(_ space: Space, from: [UInt8], to: [UInt8])

    /// Opens a view of what is committed now; costs resources until closed.
    func openSnapshot() -> SnapshotID

    func closeSnapshot(_ snapshot: SnapshotID)

    /// As ``scan(_:from:to:reverse:_:)``, in an open snapshot.
    func scan(
        snapshot: SnapshotID,
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError)

    /// The size of the batch that waits for the host's commit.
    var pendingBytes: Int { get }
}

/// A store that keeps commits in memory until it flushes them, as RocksDB does without a log of its
/// own: a crash takes what was not flushed, and leaves the turns before it whole.
public protocol ItemStore: Store {
    /// Makes the pending batch visible, as part of a turn.
    ///
    /// On failure the batch is kept, and the same call may be repeated.
    func commit(turn: UInt64) throws(StoreError)

    /// The last turn of which everything is on disk; zero when there is none.
    func flushedTurn() throws(StoreError) -> UInt64

    /// Begins to write to disk what is in memory.
    func flush() throws(StoreError)
}

extension ReadableStore {
    /// Scans in ascending order, and ends with the first error that `visit` throws.
    func each(
        _ space: Space,
        from: [UInt8],
        to: [UInt8],
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws(StoreError) -> Bool
    ) throws(StoreError) {
        var failure: StoreError?
        try self.scan(space, from: from, to: to, reverse: false) { key, value in
            do throws(StoreError) {
                return try visit(key, value)
            } catch {
                failure = error
                return false
            }
        }
        if let failure { throw failure }
    }
}
