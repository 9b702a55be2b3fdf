import JSON

/// The level of detail at which a response reports consumed capacity.
public enum ReturnConsumedCapacity: UInt8, Equatable, Sendable, CaseIterable {
    case none, total, indexes
}

/// `ConsumedCapacity` of one table.
public struct ConsumedCapacity: Equatable, Sendable {
    public enum Kind: Equatable, Sendable { case read, write }

    private struct Fields: Equatable {
        var table: String
        var halfUnits: Int
        var kind: Kind?
        var reportsTableShare: Bool
        var tableHalfUnits: Int?
        var locals: [IndexCapacity] = []
        var globals: [IndexCapacity] = []
        var vectors: [VectorWriteCapacity] = []
    }

    /// The fields are boxed because every response has room for them and few fill it.
    private var fields: HeapBox<Fields>

    public init(table: String, halfUnits: Int, reportsTableShare: Bool = false) {
        self.fields = HeapBox(
            Fields(table: table, halfUnits: halfUnits, reportsTableShare: reportsTableShare)
        )
    }

    public var table: String {
        get { self.fields.value.table }
        set { self.fields.value.table = newValue }
    }
    /// Twice the capacity units: an eventually consistent read takes half a unit.
    public var halfUnits: Int {
        get { self.fields.value.halfUnits }
        set { self.fields.value.halfUnits = newValue }
    }
    /// Whether the units are read or write units; only transactions report it.
    public var kind: Kind? {
        get { self.fields.value.kind }
        set { self.fields.value.kind = newValue }
    }
    /// The request asked for `INDEXES`: the table's share is reported separately.
    public var reportsTableShare: Bool {
        get { self.fields.value.reportsTableShare }
        set { self.fields.value.reportsTableShare = newValue }
    }
    /// The table's share; nil if it is the total.
    public var tableHalfUnits: Int? {
        get { self.fields.value.tableHalfUnits }
        set { self.fields.value.tableHalfUnits = newValue }
    }
    public var locals: [IndexCapacity] {
        get { self.fields.value.locals }
        set { self.fields.value.locals = newValue }
    }
    public var globals: [IndexCapacity] {
        get { self.fields.value.globals }
        set { self.fields.value.globals = newValue }
    }
    public var vectors: [VectorWriteCapacity] {
        get { self.fields.value.vectors }
        set { self.fields.value.vectors = newValue }
    }
}

/// The `VectorWriteRequestBytes` of one vector index.
public struct VectorWriteCapacity: Equatable, Sendable {
    public var index: String
    public var bytes: Int

    public init(index: String, bytes: Int) {
        self.index = index
        self.bytes = bytes
    }
}

/// The capacity that one index consumed.
public struct IndexCapacity: Equatable, Sendable {
    public var index: String
    public var halfUnits: Int

    public init(index: String, halfUnits: Int) {
        self.index = index
        self.halfUnits = halfUnits
    }
}

extension JSONWriter {
    mutating func writeConsumedCapacity(_ consumed: ConsumedCapacity?) {
        guard let consumed else { return }
        self.writeName("ConsumedCapacity")
        self.writeCapacityObject(consumed)
    }

    mutating func writeConsumedCapacities(_ consumed: [ConsumedCapacity]) {
        guard !consumed.isEmpty else { return }
        self.writeArray("ConsumedCapacity", consumed) { $0.writeCapacityObject($1) }
    }

    private mutating func writeCapacityObject(_ consumed: ConsumedCapacity) {
        self.beginObject()
        self.writeMember("TableName", consumed.table)
        self.writeCapacityUnits(consumed.halfUnits, consumed.kind)
        self.writeCapacityBreakdown(consumed)
        self.endObject()
    }

    private mutating func writeCapacityBreakdown(_ consumed: ConsumedCapacity) {
        if consumed.reportsTableShare {
            self.beginObject("Table")
            self.writeCapacityUnits(consumed.tableHalfUnits ?? consumed.halfUnits, consumed.kind)
            self.endObject()
        }
        for (name, shares) in [
            ("LocalSecondaryIndexes", consumed.locals),
            ("GlobalSecondaryIndexes", consumed.globals),
        ] where !shares.isEmpty {
            self.writeName(name)
            self.beginObject()
            for share in shares {
                self.writeName(share.index)
                self.beginObject()
                self.writeCapacityUnits(share.halfUnits, consumed.kind)
                self.endObject()
            }
            self.endObject()
        }
        guard !consumed.vectors.isEmpty else { return }
        self.beginObject("VectorIndexes")
        for share in consumed.vectors {
            self.writeName(share.index)
            self.beginObject()
            self.writeMember("VectorWriteRequestBytes", number: "\(share.bytes).0")
            self.endObject()
        }
        self.endObject()
    }

    /// Writes `CapacityUnits`, and also the read or write units member if `kind` is set.
    private mutating func writeCapacityUnits(_ halfUnits: Int, _ kind: ConsumedCapacity.Kind?) {
        let units = "\(halfUnits / 2).\(halfUnits % 2 == 0 ? "0" : "5")"
        self.writeMember("CapacityUnits", number: units)
        switch kind {
        case .read: self.writeMember("ReadCapacityUnits", number: units)
        case .write: self.writeMember("WriteCapacityUnits", number: units)
        case nil: break
        }
    }
}
