import JSON

/// `ReturnConsumedCapacity`: how much a response tells about the capacity it took.
public enum ReturnConsumedCapacity: UInt8, Equatable, Sendable, CaseIterable {
    case none, total, indexes
}

/// `ConsumedCapacity` of one table.
public struct ConsumedCapacity: Equatable, Sendable {
    public enum Kind: Equatable, Sendable { case read, write }

    public var table: String
    /// Twice the capacity units: an eventually consistent read takes half a unit.
    public var halfUnits: Int
    /// Transactions tell what kind of units these are.
    public var kind: Kind?
    /// The request asked for `INDEXES`: the table's share is told apart.
    public var tellsTableApart: Bool
    /// The table's share, if not all.
    public var tableHalfUnits: Int?
    public var locals: [IndexCapacity] = []
    public var globals: [IndexCapacity] = []

    public init(table: String, halfUnits: Int, tellsTableApart: Bool = false) {
        self.table = table
        self.halfUnits = halfUnits
        self.tellsTableApart = tellsTableApart
    }
}

/// What one index took of a capacity.
public struct IndexCapacity: Equatable, Sendable {
    public var index: String
    public var halfUnits: Int

    public init(index: String, halfUnits: Int) {
        self.index = index
        self.halfUnits = halfUnits
    }
}

extension JSONWriter {
    mutating func write(_ consumed: ConsumedCapacity?) {
        guard let consumed else { return }
        self.name("ConsumedCapacity")
        self.writeObject(consumed)
    }

    mutating func write(_ consumed: [ConsumedCapacity]) {
        guard !consumed.isEmpty else { return }
        self.array("ConsumedCapacity", consumed) { $0.writeObject($1) }
    }

    private mutating func writeObject(_ consumed: ConsumedCapacity) {
        self.beginObject()
        self.member("TableName", consumed.table)
        self.writeUnits(consumed.halfUnits, consumed.kind)
        self.writeShares(consumed)
        self.endObject()
    }

    private mutating func writeShares(_ consumed: ConsumedCapacity) {
        if consumed.tellsTableApart {
            self.beginObject("Table")
            self.writeUnits(consumed.tableHalfUnits ?? consumed.halfUnits, consumed.kind)
            self.endObject()
        }
        for (name, shares) in [
            ("LocalSecondaryIndexes", consumed.locals),
            ("GlobalSecondaryIndexes", consumed.globals),
        ] where !shares.isEmpty {
            self.name(name)
            self.beginObject()
            for share in shares {
                self.name(share.index)
                self.beginObject()
                self.writeUnits(share.halfUnits, consumed.kind)
                self.endObject()
            }
            self.endObject()
        }
    }

    /// `CapacityUnits`, and the same by the name of their kind where that is told.
    private mutating func writeUnits(_ halfUnits: Int, _ kind: ConsumedCapacity.Kind?) {
        let units = "\(halfUnits / 2).\(halfUnits % 2 == 0 ? "0" : "5")"
        self.member("CapacityUnits", number: units)
        switch kind {
        case .read: self.member("ReadCapacityUnits", number: units)
        case .write: self.member("WriteCapacityUnits", number: units)
        case nil: break
        }
    }
}
