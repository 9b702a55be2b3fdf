/// Cuts a text that arrives in any pieces into its lines.
public struct LineReader {
    private var input = InputBuffer()
    /// Where the line last given or refused stands, from 1.
    public private(set) var line = 0

    public init() {}

    public mutating func append(_ bytes: [UInt8]) { self.input.append(bytes) }

    /// No more will be appended.
    public mutating func finish() { self.input.finish() }

    /// The next line that is not empty, without its end; nil when more is needed or all is read.
    public mutating func next() throws(FormatError) -> [UInt8]? {
        while self.input.isReady {
            self.line = self.input.line
            guard let end = self.input.endOfLine(from: self.input.start) else {
                try self.input.awaitMore()
                return nil
            }
            var text = Array(self.input.bytes[self.input.start..<end])
            self.input.take(upTo: end + 1)
            if text.last == .carriageReturn { text.removeLast() }
            if !text.isEmpty { return text }
        }
        return nil
    }
}
