/// Collects the parts of a response's head on the stack, and appends them to the output at once.
///
/// Appending twenty short parts to an array costs several times as much as copying their bytes.
struct ResponseHeadBuffer {
    /// The longest head has about 300 bytes without its extra fields, which bypass this buffer.
    static var capacity: Int { 512 }

    private let storage: UnsafeMutableRawBufferPointer
    private var count = 0

    init(_ storage: UnsafeMutableRawBufferPointer) { self.storage = storage }

    /// Returns the next `count` bytes, which the caller must fill.
    @inline(__always)
    mutating func extend(by count: Int) -> UnsafeMutableRawBufferPointer {
        let start = self.count
        self.count += count
        precondition(self.count <= self.storage.count)
        return UnsafeMutableRawBufferPointer(rebasing: self.storage[start..<self.count])
    }

    @inline(__always)
    mutating func append(bytes: UnsafeRawBufferPointer) {
        self.extend(by: bytes.count).copyMemory(from: bytes)
    }

    @inline(__always)
    mutating func append(_ text: StaticString) {
        self.append(
            bytes: UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
        )
    }

    @inline(__always)
    mutating func append(decimal value: UInt) {
        var (length, power) = (1, UInt(1))
        while power <= value / 10 { (length, power) = (length + 1, power * 10) }
        let digits = self.extend(by: length)
        var rest = value
        while length > 0 {
            length -= 1
            digits[length] = UInt8(ascii: "0") + UInt8(rest % 10)
            rest /= 10
        }
    }

    /// Moves the collected bytes to the end of `out`.
    @inline(__always)
    mutating func flush(to out: inout [UInt8]) {
        out.append(contentsOf: UnsafeRawBufferPointer(rebasing: self.storage[..<self.count]))
        self.count = 0
    }
}
