import Primitives

/// How far a reader of a partition's streams has come, for the next leader to go on from.
public struct ReaderPlace: Equatable, Sendable {
    public var reader: UInt64
    /// All changes before this one are done with.
    public var position: StreamPosition
    /// What the reader carries along.
    public var state: [UInt8]
    /// The catalog that named the reader: one that is older may not know it yet.
    public var catalog: UInt64

    public init(_ reader: UInt64, _ position: StreamPosition, state: [UInt8], catalog: UInt64) {
        self.reader = reader
        self.position = position
        self.state = state
        self.catalog = catalog
    }

    func encode(into writer: inout ByteWriter) {
        writer.varint(self.reader)
        writer.u64(self.position.number)
        writer.block(self.state)
        writer.varint(self.catalog)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.reader = try reader.varint()
        self.position = StreamPosition(number: try reader.u64())
        self.state = try reader.block()
        self.catalog = try reader.varint()
    }
}

/// The places of all readers, in the order of their numbers.
public struct ReaderPlaces: Equatable, Sendable {
    public private(set) var all: [ReaderPlace] = []

    public subscript(reader: UInt64) -> ReaderPlace? {
        self.all.first { $0.reader == reader }
    }

    mutating func move(_ place: ReaderPlace) {
        let index = self.all.firstIndex { $0.reader >= place.reader } ?? self.all.endIndex
        guard index < self.all.endIndex, self.all[index].reader == place.reader else {
            self.all.insert(place, at: index)
            return
        }
        // A leader that was deposed may have proposed less.
        if place.position >= self.all[index].position { self.all[index] = place }
    }

    mutating func forget(_ reader: UInt64) { self.all.removeAll { $0.reader == reader } }

    func encode(into writer: inout ByteWriter) {
        writer.list(self.all) { $1.encode(into: &$0) }
    }

    init() {}

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) { self.all.append(try ReaderPlace(from: &reader)) }
    }
}

extension Partition {
    /// The command that records how far a reader has come.
    public func proposal(moving place: ReaderPlace) -> Proposal {
        Proposal(payload: Command.readerMoved(place).encoded)
    }

    public func proposal(forgetting reader: UInt64) -> Proposal {
        Proposal(payload: Command.readerGone(reader).encoded)
    }
}
