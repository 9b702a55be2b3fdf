import DataModel
import DynamoAPI
import PITRArchive
import PartitionStore
import Primitives

/// Reads tables as a vault says that they were, and holds that against what is known otherwise.
///
/// - It is what the ``Chronicle`` allows, then and with all that is known at the end.
/// - The accounts of a bank hold all the money.
/// - A moment is always the same table, from whichever copy and logs; so it is in a backup.
/// - What has changed since another moment leads from that table to this one.
/// - Where something has rotted it is the same table, or none.
struct VaultJudge {
    private struct Read {
        var reading: Chronicle.Reading
        var table: String
        var name: String
        var schema: KeySchema
    }

    private typealias Items = [[UInt8]: [UInt8]]

    var chronicle = Chronicle()
    private var reads: [Read] = []
    private var random: SplitMix64
    private let bank: Bank?

    init(_ bank: Bank?, seed: UInt64) {
        self.bank = bank
        self.random = SplitMix64(seed: seed)
    }

    var count: Int { self.reads.count }

    /// One of the moments that were read before.
    mutating func formerMoment(of source: Chronicle.Source) -> UInt64? {
        self.former(of: source)?.moment
    }

    private mutating func former(of source: Chronicle.Source) -> Chronicle.Reading? {
        let reads = self.reads.filter { $0.reading.source == source }
        return reads.isEmpty ? nil : self.random.one(of: reads).reading
    }

    // MARK: Reading

    /// Reads a moment that the vault has.
    ///
    /// - Returns: the items in the order of their keys, and what is wrong with them.
    mutating func read(
        _ kept: KeptArchive,
        _ timeline: Timeline,
        at moment: WallTime
    ) -> (items: [Item], fault: String?) {
        do throws(ArchiveError) {
            var table = try timeline.table(at: moment)
            let bytes = kept.vault.logs().reduce(0) { $0 + $1.bytes }
            if self.random.chance(1, outOf: 4) { table.sliceBytes = bytes / 4 + 1 }
            let items = try Self.items(of: table)
            let read = Read(
                reading: .init(source: kept.source, moment: moment.nanoseconds, items: items),
                table: kept.table.name,
                name: kept.name,
                schema: table.copy.schema
            )
            var fault = self.fault(of: read) ?? self.bankFault(read)
            if fault == nil, let text = try self.fault(of: table, read.reading, timeline, kept) {
                fault = "\(text): \(read.name) at \(moment.nanoseconds)"
            }
            self.reads.append(read)
            let keys = items.keys.sorted { $0.lexicographicallyPrecedes($1) }
            return (keys.map { Item(trusted: items[$0]!) }, fault)
        } catch {
            return ([], "an undamaged backup store cannot be read: \(kept.name): \(error)")
        }
    }

    private static func items(of table: PointInTime) throws(ArchiveError) -> Items {
        var items: Items = [:]
        for part in 0..<table.parts {
            try table.read(part: part) { key, item in
                // One that is told twice is nobody's.
                items[key.bytes] = items[key.bytes] == nil ? item.bytes : []
                return true
            }
        }
        return items
    }

    // MARK: What must hold

    /// Of all that was read, with what has become known since.
    var lateFault: String? { self.reads.lazy.compactMap(self.fault).first }

    private func fault(of read: Read) -> String? {
        let fault = self.chronicle.fault(of: read.reading) { key in
            let item = ItemKey(trusted: key).keyItem(read.schema)
            let last = read.schema.attributes.last.flatMap { item[$0.name]?.string }
            return String(decoding: last ?? [], as: UTF8.self)
        }
        return fault.map { "a backed-up table \($0); \(read.name) at \(read.reading.moment)" }
    }

    private func bankFault(_ read: Read) -> String? {
        let other = self.reads.last {
            Set([$0.table, read.table]) == Set(Bank.tables)
                && $0.reading.moment == read.reading.moment
        }
        guard let other else { return nil }
        let images = Array(read.reading.items.values) + other.reading.items.values
        return self.bank?.fault(of: images.map { Item(trusted: $0) }).map {
            "money in the backup: at \(read.reading.moment) \($0)"
        }
    }

    /// Of the other ways to read it.
    private mutating func fault(
        of table: PointInTime,
        _ reading: Chronicle.Reading,
        _ timeline: Timeline,
        _ kept: KeptArchive
    ) throws(ArchiveError) -> String? {
        let same = self.reads.first {
            $0.reading.source == reading.source && $0.reading.moment == reading.moment
        }
        guard same?.reading ?? reading == reading else {
            return "two reads of the same restore time differ"
        }
        let bytes = reading.items.values.reduce(0) { $0 + Item(trusted: $1).size }
        guard try table.totals() == (reading.items.count, bytes) else {
            return "a backed-up table reports the wrong size"
        }
        if let former = self.former(of: reading.source), former.moment <= reading.moment,
            let later = try? timeline.table(
                at: table.moment,
                since: .init(nanoseconds: former.moment)
            ),
            try Self.follow(former, to: later) != reading.items
        {
            return "incremental changes do not reproduce the table at a later restore time"
        }
        let backup = MemoryVault(table, of: kept.vault)
        let isRotten = self.random.chance(2, outOf: 3)
        if isRotten { self.harm(backup) }
        do throws(ArchiveError) {
            let items = try Self.items(of: try Timeline(backup).table(at: table.moment))
            return items == reading.items ? nil : "a backup differs from its archive"
        } catch {
            return isRotten ? nil : "an undamaged backup cannot be read: \(error)"
        }
    }

    /// Nil when a change does not begin with what the item was.
    private static func follow(
        _ former: Chronicle.Reading,
        to table: PointInTime
    ) throws(ArchiveError) -> Items? {
        var items: Items? = former.items
        for part in 0..<table.parts {
            try table.changes(since: WallTime(nanoseconds: former.moment), part: part) { change in
                if change.former?.bytes != items?[change.key.bytes] { items = nil }
                items?[change.key.bytes] = change.current?.bytes
                return true
            }
        }
        return items
    }

    // MARK: Rot

    /// Flips a bit of a log, of the manifest or of an item, or cuts a log short.
    private mutating func harm(_ vault: MemoryVault) {
        let files = vault.files.keys.sorted()
        let kind = self.random.below(files.isEmpty ? 2 : 6)
        guard kind < 2 else {
            let file = self.random.one(of: files)
            let bytes = vault.files[file]!
            let length = self.random.number(below: bytes.count)
            vault.files[file] = kind == 2 ? Array(bytes.prefix(length)) : self.flipped(bytes)
            return
        }
        guard let id = vault.kept.keys.min(), var copy = vault.kept[id],
            let name = copy.stores.keys.min()
        else { return }
        if kind == 0 {
            copy.manifest = self.flipped(copy.manifest)
        } else {
            let store = copy.stores[name]!.checkpoint()
            var left = self.random.below(UInt64(store.count(.item) + 1))
            var found: (key: [UInt8], value: [UInt8])?
            try? store.scan(.item, from: [], to: nil, reverse: false) { key, value in
                if left == 0 { found = (Array(key), Array(value)) } else { left -= 1 }
                return found == nil
            }
            if let found { store.write(.item, found.key, self.flipped(found.value)) }
            copy.stores[name] = store
        }
        vault.kept[id] = copy
    }

    private mutating func flipped(_ bytes: [UInt8]) -> [UInt8] {
        var bytes = bytes
        bytes[self.random.number(below: bytes.count)] ^= 1 << self.random.below(8)
        return bytes
    }
}
