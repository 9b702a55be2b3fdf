public import DataModel
public import JSON
import Primitives

/// Writes packed items as DynamoDB's JSON.
extension JSONWriter {
    /// `{"name": {"S": "text"}, …}`.
    public mutating func item(_ item: Item) {
        self.appendCommaIfNeeded()
        item.bytes.withUnsafeBytes { bytes in
            var walker = TrustedPackedReader(bytes)
            self.entries(&walker)
        }
    }

    public mutating func member(_ name: StaticString, _ item: Item) {
        self.name(name)
        self.item(item)
    }

    /// Writes an item as DynamoDB does for Kinesis, with Base64 applied twice to binary values.
    mutating func kinesisMember(_ name: StaticString, _ item: Item) {
        self.name(name)
        self.appendCommaIfNeeded()
        item.bytes.withUnsafeBytes { bytes in
            var walker = TrustedPackedReader(bytes)
            walker.encodesBinariesTwice = true
            self.entries(&walker)
        }
    }

    /// `{"S": "text"}`.
    public mutating func value(_ value: PackedValue) {
        self.appendCommaIfNeeded()
        value.bytes.withUnsafeBytes { bytes in
            var walker = TrustedPackedReader(UnsafeRawBufferPointer(rebasing: bytes[value.range]))
            self.attribute(&walker)
        }
    }

    /// Appends the entries of a map or item in braces.
    ///
    /// Appending punctuation in runs accounts for most of the encoder's speed.
    private mutating func entries(_ walker: inout TrustedPackedReader) {
        let count = walker.varint()
        self.literal("{")
        for index in 0..<count {
            self.literal(index == 0 ? "\"" : ",\"")
            self.escaped(walker.block())
            self.literal("\":")
            self.attribute(&walker)
        }
        self.literal("}")
    }

    private mutating func attribute(_ walker: inout TrustedPackedReader) {
        switch walker.tag() {
        case .null: self.literal("{\"NULL\":true}")
        case .isFalse: self.literal("{\"BOOL\":false}")
        case .isTrue: self.literal("{\"BOOL\":true}")
        case .number:
            self.literal("{\"N\":\"")
            self.decimal(walker.number())
            self.literal("\"}")
        case .string:
            self.literal("{\"S\":\"")
            self.escaped(walker.block())
            self.literal("\"}")
        case .binary:
            self.literal("{\"B\":\"")
            self.binary(walker.block(), twice: walker.encodesBinariesTwice)
            self.literal("\"}")
        case .list:
            self.literal("{\"L\":[")
            walker.skipLength()
            for index in 0..<walker.varint() {
                if index > 0 { self.literal(",") }
                self.attribute(&walker)
            }
            self.literal("]}")
        case .map:
            self.literal("{\"M\":")
            walker.skipLength()
            self.entries(&walker)
            self.literal("}")
        case .stringSet:
            self.literal("{\"SS\":[")
            self.members(&walker) { writer, member in writer.escaped(member) }
        case .numberSet:
            self.literal("{\"NS\":[")
            self.members(&walker) { writer, member in writer.decimal(member) }
        case .binarySet:
            self.literal("{\"BS\":[")
            let twice = walker.encodesBinariesTwice
            self.members(&walker) { writer, member in writer.binary(member, twice: twice) }
        }
    }

    @inline(never)
    private mutating func binary(_ bytes: UnsafeRawBufferPointer, twice: Bool) {
        guard twice else { return self.base64(bytes) }
        self.verbatim(Base64.encoded(Base64.encoded(Array(bytes))))
    }

    private mutating func members(
        _ walker: inout TrustedPackedReader,
        _ write: (inout JSONWriter, UnsafeRawBufferPointer) -> Void
    ) {
        walker.skipLength()
        for index in 0..<walker.varint() {
            self.literal(index == 0 ? "\"" : ",\"")
            write(&self, walker.block())
            self.literal("\"")
        }
        self.literal("]}")
    }

    /// A packed number's decimal text.
    private mutating func decimal(_ packed: UnsafeRawBufferPointer) {
        do throws(NumberError) {
            let number = try DecimalNumber(packed: packed)
            self.literal { number.appendText(to: &$0) }
        } catch {
            preconditionFailure("a stored number is no number: \(error)")
        }
    }
}

/// Reads valid bytes in the `PackedValue` format sequentially, and traps on an out-of-bounds
/// length.
private struct TrustedPackedReader {
    /// The tags of the packed form.
    enum Tag: UInt8 {
        case null, isFalse, isTrue, number, string, binary, list, map, stringSet, numberSet
        case binarySet
    }

    private let bytes: UnsafeRawBufferPointer
    private var offset = 0
    /// Whether the writer applies Base64 twice to the binary values that it reads from here.
    var encodesBinariesTwice = false

    init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    mutating func tag() -> Tag {
        guard let tag = Tag(rawValue: self.byte()) else { preconditionFailure("no packed value") }
        return tag
    }

    @inline(__always)
    private mutating func byte() -> UInt8 {
        precondition(self.offset < self.bytes.count)
        defer { self.offset += 1 }
        return self.bytes[self.offset]
    }

    @inline(__always)
    mutating func varint() -> Int {
        var value = 0
        var shift = 0
        while true {
            let byte = self.byte()
            precondition(shift < 56)
            value |= Int(byte & 0x7F) << shift
            if byte & 0x80 == 0 { return value }
            shift += 7
        }
    }

    /// Skips the byte length of a container.
    mutating func skipLength() { _ = self.varint() }

    mutating func block() -> UnsafeRawBufferPointer { self.readBytes(self.varint()) }

    mutating func number() -> UnsafeRawBufferPointer { self.readBytes(Int(self.byte())) }

    private mutating func readBytes(_ count: Int) -> UnsafeRawBufferPointer {
        precondition(count <= self.bytes.count - self.offset)
        defer { self.offset += count }
        return UnsafeRawBufferPointer(rebasing: self.bytes[self.offset..<self.offset + count])
    }
}
