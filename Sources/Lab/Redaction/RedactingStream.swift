/// Redacts output that arrives in pieces, which may split a value.
///
/// Complete lines pass at once. Of an unfinished line, it holds back as many bytes as the longest
/// value has.
public struct RedactingStream {
    private let redactor: Redactor
    private let lengthMax: Int
    /// The end of the input; its first `passedCount` bytes are context that has been returned.
    private var buffer: [UInt8] = []
    private var passedCount = 0

    public init(_ redactor: Redactor) {
        (self.redactor, self.lengthMax) = (redactor, redactor.lengthMax)
    }

    /// Returns the output that no later input can change.
    public mutating func append(_ bytes: [UInt8]) -> [UInt8] {
        guard self.lengthMax > 0 else { return bytes }
        self.buffer += bytes
        let lineEnd = self.buffer.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
        return self.pass(upTo: max(self.passedCount, lineEnd, self.buffer.count - self.lengthMax))
    }

    /// Returns the rest at the end of the input.
    public mutating func finish() -> [UInt8] { self.pass(upTo: self.buffer.count) }

    private mutating func pass(upTo end: Int) -> [UInt8] {
        let output = self.redactor.redact(self.buffer, within: self.passedCount..<end)
        // The context completes a value that straddles `end`, and shows the byte before it.
        self.passedCount = min(end, self.lengthMax + 1)
        self.buffer.removeFirst(end - self.passedCount)
        return output
    }
}
