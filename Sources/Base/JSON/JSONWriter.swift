import CText
import Primitives

/// Appends JSON to a buffer.
///
/// Commas are the writer's business: each value or name is preceded by one unless it is the first
/// of its container. The buffer is raw memory, because a response is thousands of small appends and
/// each append to an array costs a check of its uniqueness; only ``append(_:)`` and
/// ``reserve(_:)`` touch its bounds.
public struct JSONWriter: ~Copyable {
    @usableFromInline var base: UnsafeMutablePointer<UInt8>
    @usableFromInline var count = 0
    @usableFromInline var capacity: Int
    private var needsComma = false
    /// The digits of one number.
    private var digits: [UInt8] = []

    public init(reserving capacity: Int = 256) {
        self.capacity = max(capacity, 16)
        self.base = .allocate(capacity: self.capacity)
    }

    deinit { self.base.deallocate() }

    /// A copy of what was written.
    public var bytes: [UInt8] { Array(UnsafeBufferPointer(start: self.base, count: self.count)) }

    // MARK: Bytes

    @inlinable @inline(__always)
    mutating func reserve(_ more: Int) {
        if self.capacity - self.count < more { self.growBuffer(by: more) }
    }

    @usableFromInline @inline(never)
    mutating func growBuffer(by more: Int) {
        self.capacity = max(2 * self.capacity, self.count + more)
        let larger = UnsafeMutablePointer<UInt8>.allocate(capacity: self.capacity)
        larger.update(from: self.base, count: self.count)
        self.base.deallocate()
        self.base = larger
    }

    @inline(__always)
    private mutating func append(_ byte: UInt8) {
        self.reserve(1)
        self.base[self.count] = byte
        self.count += 1
    }

    @inlinable @inline(__always)
    mutating func append(_ bytes: UnsafeRawBufferPointer) {
        guard let start = bytes.baseAddress, !bytes.isEmpty else { return }
        self.reserve(bytes.count)
        UnsafeMutableRawPointer(self.base + self.count).copyMemory(
            from: start,
            byteCount: bytes.count
        )
        self.count += bytes.count
    }

    /// Text that needs no escapes, without quotes.
    @inlinable @inline(__always)
    public mutating func writeLiteral(_ text: StaticString) {
        self.append(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    /// Bytes that need no escapes, without quotes.
    public mutating func writeRawBytes(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { self.append($0) }
    }

    /// Base 64, without quotes.
    public mutating func writeBase64(_ bytes: UnsafeRawBufferPointer) {
        let size = Base64.encodedSize(bytes.count)
        self.reserve(size)
        Base64.encode(
            bytes,
            into: UnsafeMutableBufferPointer(start: self.base + self.count, count: size)
        )
        self.count += size
    }

    /// Appends the bytes that `write` produces, without quotes or escaping.
    @inline(__always)
    public mutating func writeLiteral(_ write: (inout [UInt8]) -> Void) {
        self.digits.removeAll(keepingCapacity: true)
        write(&self.digits)
        self.digits.withUnsafeBytes { self.append($0) }
    }

    // MARK: Structure

    @inline(__always)
    public mutating func appendCommaIfNeeded() {
        if self.needsComma { self.append(UInt8(ascii: ",")) }
        self.needsComma = true
    }

    @inline(__always)
    public mutating func beginObject() {
        self.appendCommaIfNeeded()
        self.append(UInt8(ascii: "{"))
        self.needsComma = false
    }

    @inline(__always)
    public mutating func endObject() {
        self.append(UInt8(ascii: "}"))
        self.needsComma = true
    }

    @inline(__always)
    public mutating func beginArray() {
        self.appendCommaIfNeeded()
        self.append(UInt8(ascii: "["))
        self.needsComma = false
    }

    @inline(__always)
    public mutating func endArray() {
        self.append(UInt8(ascii: "]"))
        self.needsComma = true
    }

    /// A name that needs no escapes.
    public mutating func writeName(_ name: StaticString) {
        self.appendCommaIfNeeded()
        self.append(UInt8(ascii: "\""))
        self.writeLiteral(name)
        self.append(UInt8(ascii: "\""))
        self.append(UInt8(ascii: ":"))
        self.needsComma = false
    }

    public mutating func writeName(_ name: UnsafeRawBufferPointer) {
        self.writeString(name)
        self.append(UInt8(ascii: ":"))
        self.needsComma = false
    }

    public mutating func writeName(_ name: String) {
        self.writeString(name)
        self.append(UInt8(ascii: ":"))
        self.needsComma = false
    }

    public mutating func writeString(_ text: UnsafeRawBufferPointer) {
        self.appendCommaIfNeeded()
        self.append(UInt8(ascii: "\""))
        self.writeEscaped(text)
        self.append(UInt8(ascii: "\""))
    }

    /// A string's content without the quotes around it.
    public mutating func writeEscaped(_ text: UnsafeRawBufferPointer) {
        var runStart = 0
        var index = 0
        while true {
            index = atoll_find_escape(text.baseAddress, index, text.count)
            self.append(UnsafeRawBufferPointer(rebasing: text[runStart..<index]))
            guard index < text.count else { return }
            self.writeEscapeSequence(text[index])
            index += 1
            runStart = index
        }
    }

    public mutating func writeString(_ text: [UInt8]) {
        text.withUnsafeBytes { self.writeString($0) }
    }

    public mutating func writeString(_ text: String) {
        var text = text
        text.withUTF8 { self.writeString(UnsafeRawBufferPointer($0)) }
    }

    public mutating func writeBool(_ value: Bool) {
        self.appendCommaIfNeeded()
        self.writeLiteral(value ? "true" : "false")
    }

    public mutating func writeNull() {
        self.appendCommaIfNeeded()
        self.writeLiteral("null")
    }

    public mutating func writeInteger(_ value: some FixedWidthInteger) {
        self.appendCommaIfNeeded()
        if value < 0 { self.append(UInt8(ascii: "-")) }
        self.digits.removeAll(keepingCapacity: true)
        DecimalTextWriter.append(UInt(value.magnitude), to: &self.digits)
        self.digits.withUnsafeBytes { self.append($0) }
    }

    /// The text of a number, known to be one.
    public mutating func writeNumber(_ text: String) {
        self.appendCommaIfNeeded()
        self.writeRawBytes(Array(text.utf8))
    }

    // MARK: Members
    // Of objects; the names need no escapes.

    public mutating func beginObject(_ name: StaticString) {
        self.writeName(name)
        self.beginObject()
    }

    public mutating func beginArray(_ name: StaticString) {
        self.writeName(name)
        self.beginArray()
    }

    /// An array of what `write` writes of each element.
    public mutating func writeArray<Elements: Sequence>(
        _ name: StaticString,
        _ elements: Elements,
        _ write: (inout JSONWriter, Elements.Element) -> Void
    ) {
        self.beginArray(name)
        for element in elements { write(&self, element) }
        self.endArray()
    }

    /// An array of objects with the members that `write` writes of each element.
    public mutating func writeObjectArray<Elements: Sequence>(
        _ name: StaticString,
        _ elements: Elements,
        _ write: (inout JSONWriter, Elements.Element) -> Void
    ) {
        self.writeArray(name, elements) { writer, element in
            writer.beginObject()
            write(&writer, element)
            writer.endObject()
        }
    }

    public mutating func writeMember(_ name: StaticString, _ text: String) {
        self.writeName(name)
        self.writeString(text)
    }

    public mutating func writeMember(_ name: StaticString, _ text: [UInt8]) {
        self.writeName(name)
        self.writeString(text)
    }

    public mutating func writeMember(_ name: StaticString, _ value: Bool) {
        self.writeName(name)
        self.writeBool(value)
    }

    public mutating func writeMember(_ name: StaticString, number text: String) {
        self.writeName(name)
        self.writeNumber(text)
    }

    public mutating func writeMember(_ name: StaticString, _ value: some FixedWidthInteger) {
        self.writeName(name)
        self.writeInteger(value)
    }

    private mutating func writeEscapeSequence(_ byte: UInt8) {
        self.append(UInt8(ascii: "\\"))
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): self.append(byte)
        case 0x08: self.append(UInt8(ascii: "b"))
        case 0x0C: self.append(UInt8(ascii: "f"))
        case 0x0A: self.append(UInt8(ascii: "n"))
        case 0x0D: self.append(UInt8(ascii: "r"))
        case 0x09: self.append(UInt8(ascii: "t"))
        default:
            let digits: StaticString = "0123456789abcdef"
            self.writeLiteral("u00")
            self.append(digits.utf8Start[Int(byte >> 4)])
            self.append(digits.utf8Start[Int(byte & 15)])
        }
    }
}
