import DataModel
public import GlobalReplication
public import Primitives

/// A record's creation time on both the wall clock and the monotonic clock.
///
/// A record expires only if neither clock shows it as recent. The wall clock can be set, and the
/// monotonic clock resets on reboot and stops during sleep.
public struct RecordCreationTime: Equatable, Sendable {
    public var wall: WallTime
    public var instant: Instant

    public init(_ clocks: NodeClocks) {
        self.wall = clocks.unskewed
        self.instant = clocks.now
    }

    /// Clients may use a token again after ten minutes.
    public func isExpired(_ clocks: NodeClocks) -> Bool {
        let retention = TransactionLimits.retention
        let isYoung = clocks.now >= self.instant && clocks.now.since(self.instant) < retention
        let wall = clocks.unskewed.nanoseconds
        return !isYoung
            && (wall < self.wall.nanoseconds || wall - self.wall.nanoseconds >= retention)
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeU64(self.wall.nanoseconds)
        writer.writeU64(self.instant.nanoseconds)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.wall = try reader.readWallTime()
        self.instant = Instant(nanoseconds: try reader.readU64())
    }
}

/// A transaction's outcome in its home partition's log, where the first decision is final.
public struct TransactionDecision: Equatable, Sendable {
    public var isCommitted: Bool
    /// The other partitions that hold intents and must learn the decision.
    public var others: [PartitionID] = []
    /// How many items it changed.
    public var writes: UInt8 = 0
    public var at: RecordCreationTime

    func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 32 + 4 * self.others.count)
        writer.writeBool(self.isCommitted)
        writer.writeU8(self.writes)
        self.at.encode(into: &writer)
        writer.writeVarint(UInt64(self.others.count))
        for partition in self.others { writer.writeVarint(partition.number) }
        return writer.bytes
    }

}

extension TransactionDecision {

    init(_ bytes: [UInt8]) throws(StoreError) {
        do throws(DecodingError) {
            var reader = ByteReader(bytes)
            self.isCommitted = try reader.readBool()
            self.writes = try reader.readU8()
            self.at = try RecordCreationTime(from: &reader)
            for _ in 0..<(try reader.readCount()) {
                self.others.append(try reader.readPartitionID())
            }
        } catch {
            throw .corrupt("the decision about a transaction")
        }
    }
}

/// A request's idempotency token and the fingerprint of its parameters.
public struct IdempotencyTokenAndHash: Equatable, Sendable {
    public var token: [UInt8]
    /// A hash of all parameters.
    public var fingerprint: UInt64

    public init(token: [UInt8], fingerprint: UInt64) {
        self.token = token
        self.fingerprint = fingerprint
    }

    /// The hash that selects the table partition that tracks this token.
    public var placementHash: UInt64 { XXHash64.hash(self.token) }

    /// A hash that is equal for identical requests; see ``TransactionID/isSameRequest(as:)``.
    public var requestHash: UInt64 { XXHash64.hash(self.token, seed: self.fingerprint) }
}

/// The stored record of a used idempotency token.
public struct IdempotencyTokenRecord: Equatable, Sendable {
    public var fingerprint: UInt64
    public var transaction: TransactionID
    /// The read units per action that a retry is billed.
    ///
    /// It is nil while the transaction is in flight, and empty in a copy that only records the
    /// token's use.
    public var readUnits: [Int]?
    public var at: RecordCreationTime

    public init(
        fingerprint: UInt64,
        transaction: TransactionID,
        readUnits: [Int]? = nil,
        at: RecordCreationTime
    ) {
        self.fingerprint = fingerprint
        self.transaction = transaction
        self.readUnits = readUnits
        self.at = at
    }

    public func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 48 + (self.readUnits?.count ?? 0))
        writer.writeU64(self.fingerprint)
        self.transaction.encode(into: &writer)
        self.at.encode(into: &writer)
        writer.writeOptional(self.readUnits) { writer, units in
            writer.writeVarint(UInt64(units.count))
            for unit in units { writer.writeVarint(UInt64(unit)) }
        }
        return writer.bytes
    }

    public init(_ bytes: [UInt8]) throws(StoreError) {
        do throws(DecodingError) {
            var reader = ByteReader(bytes)
            self.fingerprint = try reader.readU64()
            self.transaction = try TransactionID(from: &reader)
            self.at = try RecordCreationTime(from: &reader)
            guard try reader.readBool() else { return }
            var units: [Int] = []
            for _ in 0..<(try reader.readCount()) {
                units.append(Int(truncatingIfNeeded: try reader.readVarint() & 0xFFFF_FFFF))
            }
            self.readUnits = units
        } catch {
            throw .corrupt("the record of a token")
        }
    }
}

/// The keys in ``StoreKeyspace/transaction``, whose kind is the byte after the partition number.
extension PartitionStoreKeys {
    static func intentsPrefix(_ partition: PartitionID) -> [UInt8] { self.prefix(partition) + [1] }
    static func decisionsPrefix(_ partition: PartitionID) -> [UInt8] {
        self.prefix(partition) + [2]
    }
    static func idempotencyTokensPrefix(_ partition: PartitionID) -> [UInt8] {
        self.prefix(partition) + [3]
    }

    static func intentKey(_ partition: PartitionID, item key: ItemKey) -> [UInt8] {
        self.intentsPrefix(partition) + key.bytes
    }

    /// Returns a decision's key, which sorts by the transaction's start time.
    static func decisionKey(_ partition: PartitionID, transaction id: TransactionID) -> [UInt8] {
        self.decisionsPrefix(partition) + self.bigEndianBytes(id.time)
            + self.bigEndianBytes(id.number)
    }

    static func idempotencyTokenKey(_ partition: PartitionID, token: [UInt8]) -> [UInt8] {
        self.idempotencyTokensPrefix(partition) + token
    }

    static func transactionID(inDecisionKey decision: ArraySlice<UInt8>) -> TransactionID? {
        guard decision.count == 25 else { return nil }
        let number = { (bytes: ArraySlice<UInt8>) in bytes.reduce(0) { $0 << 8 | UInt64($1) } }
        return TransactionID(
            time: number(decision.dropFirst(9).prefix(8)),
            number: number(decision.suffix(8))
        )
    }
}

extension Partition {
    /// Returns the decision on a transaction whose home is this partition, or nil if it is
    /// undecided.
    public func transactionDecision(
        for id: TransactionID,
        in store: any Store
    ) throws(StoreError) -> TransactionDecision? {
        guard
            let bytes = try self.latestTransactionRecord(
                PartitionStoreKeys.decisionKey(self.id, transaction: id),
                store
            )
        else {
            return nil
        }
        return try TransactionDecision(bytes)
    }

    /// Returns a token's record, even if its transaction aborted.
    public func idempotencyRecord(for token: [UInt8], in store: any Store) throws(StoreError)
        -> IdempotencyTokenRecord?
    {
        guard
            let bytes = try self.latestTransactionRecord(
                PartitionStoreKeys.idempotencyTokenKey(self.id, token: token),
                store
            )
        else {
            return nil
        }
        return try IdempotencyTokenRecord(bytes)
    }

    /// The latest value of a record, proposed or stored.
    private func latestTransactionRecord(_ key: [UInt8], _ store: any Store) throws(StoreError)
        -> [UInt8]?
    {
        if let entry = self.pending.transactionRecords[key] { return entry.value }
        return try store.get(.transaction, key)
    }
}
