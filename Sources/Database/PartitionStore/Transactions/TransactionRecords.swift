import DataModel
public import GlobalReplication
public import Primitives

/// When something was put on record, by both clocks.
///
/// It is old when neither says otherwise: the wall clock may be set, and the monotonic one begins
/// anew with the machine and stands while that sleeps.
public struct RecordedAt: Equatable, Sendable {
    public var wall: WallTime
    public var instant: Instant

    public init(_ clocks: Clocks) {
        self.wall = clocks.exact
        self.instant = clocks.now
    }

    /// Clients may use a token again after ten minutes.
    public func isOld(_ clocks: Clocks) -> Bool {
        let memory = TransactionLimits.memory
        let isYoung = clocks.now >= self.instant && clocks.now.since(self.instant) < memory
        let wall = clocks.exact.nanoseconds
        return !isYoung && (wall < self.wall.nanoseconds || wall - self.wall.nanoseconds >= memory)
    }

    func encode(into writer: inout ByteWriter) {
        writer.u64(self.wall.nanoseconds)
        writer.u64(self.instant.nanoseconds)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.wall = try reader.time()
        self.instant = Instant(nanoseconds: try reader.u64())
    }
}

/// What became of a transaction, in the log of its home partition: the first decision there stands.
public struct TransactionDecision: Equatable, Sendable {
    public var isCommitted: Bool
    /// Other partitions with marks of it, which learn of the decision.
    public var others: [PartitionID] = []
    /// How many items it changed.
    public var writes: UInt8 = 0
    public var at: RecordedAt

    func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 32 + 4 * self.others.count)
        writer.bool(self.isCommitted)
        writer.u8(self.writes)
        self.at.encode(into: &writer)
        writer.varint(UInt64(self.others.count))
        for partition in self.others { writer.varint(partition.number) }
        return writer.bytes
    }

}

extension TransactionDecision {

    init(_ bytes: [UInt8]) throws(StoreError) {
        do throws(DecodingError) {
            var reader = ByteReader(bytes)
            self.isCommitted = try reader.bool()
            self.writes = try reader.u8()
            self.at = try RecordedAt(from: &reader)
            for _ in 0..<(try reader.count()) {
                self.others.append(try reader.partition())
            }
        } catch {
            throw .corrupt("the decision about a transaction")
        }
    }
}

/// The token of a client's request, and what tells the request from others under that token.
public struct TokenUse: Equatable, Sendable {
    public var token: [UInt8]
    /// A hash of all parameters.
    public var fingerprint: UInt64

    public init(token: [UInt8], fingerprint: UInt64) {
        self.token = token
        self.fingerprint = fingerprint
    }

    /// The partition that has this place of a table knows who used the token.
    public var place: UInt64 { XXHash64.hash(self.token) }

    /// The same for the same request; see ``TransactionID/isTwin(of:)``.
    public var kind: UInt64 { XXHash64.hash(self.token, seed: self.fingerprint) }
}

/// What is remembered of a token that was used.
public struct TokenRecord: Equatable, Sendable {
    public var fingerprint: UInt64
    public var transaction: TransactionID
    /// What reading each action's item would take, which is what a repetition is billed; nil while
    /// the transaction is under way, and in copies that only tell of the token's use.
    public var readUnits: [Int]?
    public var at: RecordedAt

    public init(
        fingerprint: UInt64,
        transaction: TransactionID,
        readUnits: [Int]? = nil,
        at: RecordedAt
    ) {
        self.fingerprint = fingerprint
        self.transaction = transaction
        self.readUnits = readUnits
        self.at = at
    }

    public func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 48 + (self.readUnits?.count ?? 0))
        writer.u64(self.fingerprint)
        self.transaction.encode(into: &writer)
        self.at.encode(into: &writer)
        writer.optional(self.readUnits) { writer, units in
            writer.varint(UInt64(units.count))
            for unit in units { writer.varint(UInt64(unit)) }
        }
        return writer.bytes
    }

    public init(_ bytes: [UInt8]) throws(StoreError) {
        do throws(DecodingError) {
            var reader = ByteReader(bytes)
            self.fingerprint = try reader.u64()
            self.transaction = try TransactionID(from: &reader)
            self.at = try RecordedAt(from: &reader)
            guard try reader.bool() else { return }
            var units: [Int] = []
            for _ in 0..<(try reader.count()) {
                units.append(Int(truncatingIfNeeded: try reader.varint() & 0xFFFF_FFFF))
            }
            self.readUnits = units
        } catch {
            throw .corrupt("the record of a token")
        }
    }
}

/// The records of a partition in ``Space/transaction``, by the byte behind its number.
extension PartitionKeys {
    static func marks(_ partition: PartitionID) -> [UInt8] { self.prefix(partition) + [1] }
    static func decisions(_ partition: PartitionID) -> [UInt8] { self.prefix(partition) + [2] }
    static func tokens(_ partition: PartitionID) -> [UInt8] { self.prefix(partition) + [3] }

    static func mark(_ partition: PartitionID, _ key: ItemKey) -> [UInt8] {
        self.marks(partition) + key.bytes
    }

    /// Older transactions stand first.
    static func decision(_ partition: PartitionID, _ id: TransactionID) -> [UInt8] {
        self.decisions(partition) + self.bigEndian(id.time) + self.bigEndian(id.number)
    }

    static func token(_ partition: PartitionID, _ token: [UInt8]) -> [UInt8] {
        self.tokens(partition) + token
    }

    static func transaction(_ decision: ArraySlice<UInt8>) -> TransactionID? {
        guard decision.count == 25 else { return nil }
        let number = { (bytes: ArraySlice<UInt8>) in bytes.reduce(0) { $0 << 8 | UInt64($1) } }
        return TransactionID(
            time: number(decision.dropFirst(9).prefix(8)),
            number: number(decision.suffix(8))
        )
    }
}

extension Partition {
    /// What was decided about a transaction whose home this partition is; nil while it is open.
    ///
    /// - Throws: what the store answered.
    public func decision(
        on id: TransactionID,
        _ store: any Store
    ) throws(StoreError) -> TransactionDecision? {
        guard let bytes = try self.note(PartitionKeys.decision(self.id, id), store) else {
            return nil
        }
        return try TransactionDecision(bytes)
    }

    /// What is on record of a token here, also of a use that came to nothing.
    ///
    /// - Throws: what the store answered.
    public func use(of token: [UInt8], _ store: any Store) throws(StoreError) -> TokenRecord? {
        guard let bytes = try self.note(PartitionKeys.token(self.id, token), store) else {
            return nil
        }
        return try TokenRecord(bytes)
    }

    /// The latest value of a record, proposed or stored.
    private func note(_ key: [UInt8], _ store: any Store) throws(StoreError) -> [UInt8]? {
        if let entry = self.pending.notes[key] { return entry.value }
        return try store.get(.transaction, key)
    }
}
