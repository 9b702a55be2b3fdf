public import DataModel
public import PartitionStore
public import Primitives

/// A table as it was at a moment: a copy, and over it the changes that count by then.
///
/// It is read part by part. What has changed in a part since the copy is held in memory, of a long
/// log in slices of the keys.
public struct PointInTime {
    /// What became of an item between two moments.
    public struct Change: Equatable, Sendable {
        public var key: ItemKey
        public var former: Item?
        public var current: Item?
        /// Of its last write.
        public var moment: WallTime
    }

    public let moment: WallTime
    public let copy: TableCopy
    /// For each part of the copy.
    private let stretches: [[Timeline.Stretch]]
    private let vault: any Vault
    /// About so many bytes of log are held at once.
    public var sliceBytes = 64 << 20

    init(
        _ moment: WallTime,
        _ copy: TableCopy,
        _ stretches: [[Timeline.Stretch]],
        _ vault: any Vault
    ) {
        self.moment = moment
        self.copy = copy
        self.stretches = stretches
        self.vault = vault
    }

    public var parts: Int { self.copy.parts.count }

    /// The files of logs that it is read from.
    public var files: [ArchiveFile] {
        Set(self.stretches.joined().flatMap(\.files).map(\.name)).sorted()
    }

    /// How many items it has, and their sizes, without reading any of the copy.
    public func totals() throws(ArchiveError) -> (items: Int, bytes: Int) {
        var totals = (items: 0, bytes: 0)
        for (place, part) in self.copy.parts.enumerated() {
            totals.items += Int(clamping: part.partition.itemCount)
            totals.bytes += Int(clamping: part.partition.sizeBytes)
            // Another region's version may come between a transaction's decision and its write.
            // It does not count yet, but the write's growth is measured from it.
            var later: [ItemKey: (items: Int, bytes: Int)] = [:]
            try self.readLogs(place, in: part.partition.range) { change in
                let before = later.removeValue(forKey: change.key) ?? (0, 0)
                let growth = (
                    before.items + change.growth.items, before.bytes + change.growth.bytes
                )
                guard change.moment <= self.moment else { return later[change.key] = growth }
                totals.items += growth.0
                totals.bytes += growth.1
            }
        }
        return (max(0, totals.items), max(0, totals.bytes))
    }

    // MARK: Items

    /// Visits the items of a part in the order of their keys, until `visit` returns false.
    public func read(part: Int, _ visit: (ItemKey, Item) -> Bool) throws(ArchiveError) {
        let store = try self.store(of: part)
        var (copied, goesOn) = (UInt64(0), true)
        for slice in self.slices(of: part) {
            var latest: [ItemKey: ArchivedChange] = [:]
            try self.replay(part, in: slice) { latest[$0.key] = $0 }
            var changes = latest.values.sorted { $0.key < $1.key }[...]
            // Tells the changes in front of a key of the copy, and its own.
            func tellChanges(through key: ItemKey?) -> Bool {
                var isReplaced = false
                while goesOn, let change = changes.first, key.map({ change.key <= $0 }) ?? true {
                    changes.removeFirst()
                    isReplaced = change.key == key
                    if let item = change.item { goesOn = visit(change.key, item) }
                }
                return isReplaced
            }
            try self.scan(part, slice, store) { key, item in
                copied += 1
                if !tellChanges(through: key), goesOn { goesOn = visit(key, item) }
                return goesOn
            }
            _ = tellChanges(through: nil)
            guard goesOn else { return }
        }
        let partition = self.copy.parts[part].partition
        guard copied == partition.itemCount else {
            throw .damaged(
                "the copy has \(copied) of partition \(partition.id.number)'s "
                    + "\(partition.itemCount) items"
            )
        }
    }

    /// Visits the items of a part that were written after a moment, in the order of their keys.
    ///
    /// One that came and went meanwhile is not among them.
    public func changes(
        since: WallTime,
        part: Int,
        _ visit: (Change) -> Bool
    ) throws(ArchiveError) {
        precondition(self.copy.moment <= since, "the timeline was told since when")
        let store = try self.store(of: part)
        for slice in self.slices(of: part) {
            var (before, after) = ([ItemKey: ArchivedChange](), [ItemKey: ArchivedChange]())
            try self.replay(part, in: slice) { change in
                if change.moment <= since { before[change.key] = change }
                after[change.key] = change.moment <= since ? nil : change
            }
            for last in after.values.sorted(by: { $0.key < $1.key }) {
                var change = Change(key: last.key, current: last.item, moment: last.moment)
                if let former = before[last.key] {
                    change.former = former.item
                } else {
                    change.former = try self.copied(last.key, of: part, store)
                }
                guard change.former == nil && change.current == nil || visit(change) else { return }
            }
        }
    }

    // MARK: Logs

    private func slices(of part: Int) -> [KeyRange] {
        let range = self.copy.parts[part].partition.range
        let bytes = self.stretches[part].flatMap(\.files).reduce(0) { $0 + $1.bytes }
        let count = UInt64(bytes / self.sliceBytes + 1)
        let width = (range.last - range.first) / count
        var (slices, rest) = ([KeyRange](), range)
        for place in 1..<count {
            guard let (lower, upper) = rest.split(at: KeyBoundary(range.first + place * width))
            else { continue }
            slices.append(lower)
            rest = upper
        }
        return slices + [rest]
    }

    /// Visits the changes of some keys that count at the moment; those of one key in their order.
    private func replay(
        _ part: Int,
        in slice: KeyRange,
        _ visit: (ArchivedChange) -> Void
    ) throws(ArchiveError) {
        try self.readLogs(part, in: slice) { if $0.moment <= self.moment { visit($0) } }
    }

    /// The same with the few later ones that lie between them.
    private func readLogs(
        _ part: Int,
        in slice: KeyRange,
        _ visit: (ArchivedChange) -> Void
    ) throws(ArchiveError) {
        for stretch in self.stretches[part] {
            guard let keys = stretch.keys.intersection(slice) else { continue }
            try stretch.log.read(after: stretch.after, until: self.moment, self.vault) { change in
                if keys.contains(change.key.bytes) { visit(change) }
            }
        }
    }

    // MARK: The copy

    private func store(of part: Int) throws(ArchiveError) -> any ReadableStore {
        let part = self.copy.parts[part]
        let store = try self.vault.store(part.store, of: self.copy.id)
        let found: CopiedPartition?
        do throws(StoreError) {
            found = try CopiedPartition(part.partition.id, in: store)
        } catch {
            throw ArchiveError(error)
        }
        guard found == part.partition else {
            throw .damaged("the copy of \(part.store) is not the one that was made")
        }
        return store
    }

    private func scan(
        _ part: Int,
        _ slice: KeyRange,
        _ store: any ReadableStore,
        _ visit: (ItemKey, Item) -> Bool
    ) throws(ArchiveError) {
        let id = self.copy.parts[part].partition.id
        let end = slice.end.map { PartitionKeys.item(id, $0.bytes) } ?? PartitionKeys.end(id)
        var failure: ArchiveError?
        do throws(StoreError) {
            let start = PartitionKeys.item(id, slice.start.bytes)
            try store.scan(.item, from: start, to: end, reverse: false) { stored, value in
                let key = PartitionKeys.itemKey(stored)
                do throws(ArchiveError) {
                    return try Self.item(Array(value), key).map { visit(key, $0) } ?? true
                } catch {
                    failure = error
                    return false
                }
            }
        } catch {
            throw ArchiveError(error)
        }
        if let failure { throw failure }
    }

    private func copied(
        _ key: ItemKey,
        of part: Int,
        _ store: any ReadableStore
    ) throws(ArchiveError) -> Item? {
        let value: [UInt8]?
        do throws(StoreError) {
            value = try store.get(
                .item,
                PartitionKeys.item(self.copy.parts[part].partition.id, key)
            )
        } catch {
            throw ArchiveError(error)
        }
        guard let value else { return nil }
        return try Self.item(value, key)
    }

    /// Nil for a tombstone.
    private static func item(_ value: [UInt8], _ key: ItemKey) throws(ArchiveError) -> Item? {
        guard let record = try? ItemRecord(value), record.hashMatches(key) else {
            throw .damaged("an item of the copy fails its checksum")
        }
        return record.item
    }
}
