/// The binary encoding of identifiers, lists and optionals.
extension ByteWriter {
    public mutating func writePartitionID(_ id: PartitionID) { self.writeVarint(id.number) }

    public mutating func writeReplicaID(_ id: ReplicaID) {
        self.writeU16(id.node.index)
        self.writeU32(id.incarnation)
        self.writeU16(id.tenure)
    }

    /// Writes a count followed by the values.
    public mutating func writeList<Value>(
        _ values: [Value],
        _ write: (inout ByteWriter, Value) -> Void
    ) {
        self.writeVarint(UInt64(values.count))
        for value in values { write(&self, value) }
    }

    /// Writes a presence flag followed by the value, if any.
    public mutating func writeOptional<Value>(
        _ value: Value?,
        _ write: (inout ByteWriter, Value) -> Void
    ) {
        self.writeBool(value != nil)
        if let value { write(&self, value) }
    }
}

extension ByteReader {
    public mutating func readPartitionID() throws(DecodingError) -> PartitionID {
        PartitionID(try self.readVarint())
    }

    public mutating func readReplicaID() throws(DecodingError) -> ReplicaID {
        let node = NodeID(try self.readU16())
        return ReplicaID(node: node, incarnation: try self.readU32(), tenure: try self.readU16())
    }

    public mutating func readWallTime() throws(DecodingError) -> WallTime {
        WallTime(nanoseconds: try self.readU64())
    }

    /// Reads an enum case by its raw value.
    @inlinable
    public mutating func readEnum<Choice: RawRepresentable<UInt8>>() throws(DecodingError) -> Choice
    {
        guard let choice = Choice(rawValue: try self.readU8()) else {
            throw DecodingError(offset: self.offset)
        }
        return choice
    }

    public mutating func readList<Value>(
        _ read: (inout ByteReader) throws(DecodingError) -> Value
    ) throws(DecodingError) -> [Value] {
        var values: [Value] = []
        for _ in 0..<(try self.readCount()) { values.append(try read(&self)) }
        return values
    }

    public mutating func readOptionalBytes() throws(DecodingError) -> [UInt8]? {
        try self.readBool() ? try self.readSizedBytes() : nil
    }

    public mutating func readOptionalVarint() throws(DecodingError) -> UInt64? {
        try self.readBool() ? try self.readVarint() : nil
    }

    public mutating func readOptionalNodeID() throws(DecodingError) -> NodeID? {
        try self.readBool() ? NodeID(try self.readU16()) : nil
    }
}
