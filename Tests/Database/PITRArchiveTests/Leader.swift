import DataModel
import GlobalReplication
import PITRArchive
import PartitionStore
import Primitives
import Testing

/// An archived partition with one replica, which writes its blocks when it is told to.
///
/// Times are nanoseconds, the same on every clock.
final class Leader {
    static let schema = KeySchema(partitionKey: KeyAttribute(name: [0x70], type: .string))

    let vault: MemoryBackupStore
    let store = MemoryStore()
    var partition: Partition
    var clocks = NodeClocks(HybridClock(mode: .hybrid, region: RegionID(0), unskewedOrigin: 0))
    /// The backup store has the log up to this entry.
    var stored: UInt64 = 0
    private(set) var file: ArchiveFile?
    private var term: UInt64 = 1
    private var watermark = WallTime(nanoseconds: 0)
    private var log: [[UInt8]] = []

    /// Unless it is a child it is archived from the time 1 on.
    init(
        _ vault: MemoryBackupStore,
        id: UInt64 = 1,
        range: KeyRange = .whole,
        isChild: Bool = false
    )
        throws
    {
        self.vault = vault
        self.partition = Partition(
            id: PartitionID(id),
            descriptor: .init(id: TableID(1), name: "music", schema: Self.schema, isGlobal: false),
            range: range,
            region: RegionID(0),
            isChild: isChild
        )
        self.partition.becameLeader()
        guard !isChild else { return }
        try self.run(self.partition.makeArchiveProposal(.switched(7, catalog: 1, at: .at(1))))
        self.stored = self.partition.appliedIndex
    }

    static func request(_ name: String, _ value: Int?) throws -> WriteRequest {
        var map = AttributeMap()
        map[[0x70]] = .string(Array(name.utf8))
        let key = try ItemKey(Self.schema, from: Item(map))
        map[[0x76]] = value.map { .number(DecimalNumber($0)) }
        return WriteRequest(key: key, action: value == nil ? .delete : .put(Item(map)))
    }

    // MARK: The log

    func run(_ proposal: PartitionLogProposal) throws {
        let payload = self.partition.makeLogPayload(for: proposal, clocks: self.clocks)
        self.log.append(payload)
        self.partition.didPropose(proposal, at: UInt64(self.log.count))
        try self.partition.applyLogEntry(payload, at: UInt64(self.log.count), self.store)
        self.partition.persistMetadata(into: self.store)
        try self.store.commit()
        self.partition.storeDidCommit()
    }

    /// Nil deletes; a key of another partition is passed over.
    func write(_ name: String, _ value: Int?, at time: UInt64) throws {
        let request = try Self.request(name, value)
        guard self.partition.range.contains(request.key.bytes) else { return }
        self.clocks.now = Instant(nanoseconds: time)
        let decided = try self.partition.evaluateWrite(
            request,
            clocks: &self.clocks,
            store: self.store
        )
        if case .proposal(let proposal, _) = decided { try self.run(proposal) }
    }

    // MARK: The backup store

    /// Raises the watermark as far as it can be, and writes a block.
    func reach(_ time: UInt64) throws {
        self.clocks.now = Instant(nanoseconds: time)
        let watermark = self.partition.nextArchiveWatermark(self.clocks, leadingSince: .zero)
        try self.run(self.partition.makeArchiveProposal(.reached(watermark, cursor: self.stored)))
        try self.writeBlock()
    }

    /// The next block begins a file, behind an entry.
    func beginFile(after index: UInt64? = nil) {
        self.stored = index ?? self.stored
        self.term += 1
        self.watermark = .at(0)
        self.file = nil
    }

    private func writeBlock() throws {
        var block = ArchiveBlock(of: self.partition, after: self.stored, watermark: self.watermark)
        for index in Int(self.stored)..<self.log.count {
            try block.append(self.log[index], at: UInt64(index + 1))
        }
        let file = self.file ?? ArchiveFile(self.partition.id, after: self.stored, term: self.term)
        self.vault.files[file, default: []] += block.encoded
        (self.file, self.stored, self.watermark) = (file, block.header.last, block.header.watermark)
    }

    /// Keeps a copy of all the partitions of a table.
    static func copy(_ leaders: [Leader]) throws {
        var stores: [String: MemoryStore] = [:]
        for leader in leaders {
            stores["n\(leader.partition.id.number)"] = leader.store.checkpoint()
        }
        let copy = try TableBaseSnapshot(
            (leaders[0].vault.snapshots.keys.max() ?? 0) + 1,
            of: leaders.map(\.partition.id),
            Self.schema,
            archive: 7,
            in: stores.map { ($0.key, $0.value) }
        )
        leaders[0].vault.addSnapshot(try #require(copy), stores)
    }

    // MARK: Children

    /// Closes, and gives children all that it has.
    func bequeath(to children: [Leader]) throws {
        try self.run(
            self.partition.makeTransferProposal(.began(children[0].partition.id, catalog: 2))
        )
        let start = self.partition.appliedIndex
        let items = try self.partition.nextCopyChunk(
            from: .init(),
            bytesMax: .max,
            recordsMax: .max,
            self.store
        )
        try self.run(
            try #require(
                self.partition.makeClosePartitionProposal(cursor: start, now: self.clocks.wall)
            )
        )
        try self.writeBlock()
        var collector = TransferChangeCollector(self.partition.id, after: start, bytesMax: .max)
        try collector.collectLogEntry(self.log[Int(start)], at: start + 1)
        for child in children {
            for transferBatch in [
                items.transferBatch, self.partition.makeTransferBatch(from: collector),
            ] {
                let share = transferBatch.filtered(toRange: child.partition.range)
                let decided = try child.partition.evaluateTransferBatch(share, store: child.store)
                if case .proposal(let proposal) = decided { try child.run(proposal) }
            }
            child.stored = child.partition.archiving.cursor
        }
    }
}

extension WallTime {
    static func at(_ time: UInt64) -> WallTime { WallTime(nanoseconds: time) }
}

extension MemoryBackupStore {
    var window: ClosedRange<UInt64>? {
        get throws {
            try RestorableTableHistory(self).window.map {
                $0.lowerBound.nanoseconds...$0.upperBound.nanoseconds
            }
        }
    }

    /// The values of the items at a time, by their names.
    func values(at time: UInt64, sliceBytes: Int = .max) throws(ArchiveError) -> [String: Int] {
        var table = try RestorableTableHistory(self).pointInTimeTable(at: .at(time))
        table.sliceBytes = sliceBytes
        var values: [String: Int] = [:]
        for part in 0..<table.parts {
            try table.forEachItem(inPart: part) { _, item in
                let name = String(decoding: item[[0x70]]?.string ?? [], as: UTF8.self)
                #expect(values.updateValue(item.value ?? -1, forKey: name) == nil)
                return true
            }
        }
        return values
    }
}

extension Item {
    var value: Int? {
        guard case .number(let number)? = self[[0x76]]?.unpacked() else { return nil }
        return number.int
    }
}
