/// The binary encoding of identifiers, lists and optionals.
extension ByteWriter {
    public mutating func partition(_ id: PartitionID) { self.varint(id.number) }

    public mutating func replica(_ id: ReplicaID) {
        self.u16(id.node.index)
        self.u32(id.incarnation)
        self.u16(id.tenure)
    }

    /// A count, and so many values.
    public mutating func list<Value>(_ values: [Value], _ write: (inout ByteWriter, Value) -> Void)
    {
        self.varint(UInt64(values.count))
        for value in values { write(&self, value) }
    }

    /// A flag and, if there is one, the value.
    public mutating func optional<Value>(
        _ value: Value?,
        _ write: (inout ByteWriter, Value) -> Void
    ) {
        self.bool(value != nil)
        if let value { write(&self, value) }
    }
}

extension ByteReader {
    public mutating func partition() throws(DecodingError) -> PartitionID {
        PartitionID(try self.varint())
    }

    public mutating func replica() throws(DecodingError) -> ReplicaID {
        let node = NodeID(try self.u16())
        return ReplicaID(node: node, incarnation: try self.u32(), tenure: try self.u16())
    }

    public mutating func time() throws(DecodingError) -> WallTime {
        WallTime(nanoseconds: try self.u64())
    }

    /// One of an enumeration's cases, by its number.
    @inlinable
    public mutating func enumCase<Choice: RawRepresentable<UInt8>>() throws(DecodingError) -> Choice {
        guard let choice = Choice(rawValue: try self.u8()) else {
            throw DecodingError(offset: self.offset)
        }
        return choice
    }

    public mutating func list<Value>(
        _ read: (inout ByteReader) throws(DecodingError) -> Value
    ) throws(DecodingError) -> [Value] {
        var values: [Value] = []
        for _ in 0..<(try self.count()) { values.append(try read(&self)) }
        return values
    }

    public mutating func optionalBlock() throws(DecodingError) -> [UInt8]? {
        try self.bool() ? try self.block() : nil
    }

    public mutating func optionalVarint() throws(DecodingError) -> UInt64? {
        try self.bool() ? try self.varint() : nil
    }

    public mutating func optionalNode() throws(DecodingError) -> NodeID? {
        try self.bool() ? NodeID(try self.u16()) : nil
    }
}
