/// An incremental CSV parser that follows RFC 4180.
///
/// Lines may end with LF alone, and empty lines are skipped. After an error, parsing resumes on the
/// next line.
public struct CSVReader {
    private enum RowParseResult {
        case complete([[UInt8]], end: Int)
        case incomplete
        case malformed(String, at: Int)
    }

    private let delimiter: UInt8
    private var input = InputBuffer()
    /// The one-based line on which the last returned or rejected row began.
    public private(set) var line = 0

    public init(delimiter: UInt8 = 0x2C) { self.delimiter = delimiter }

    public mutating func append(_ bytes: [UInt8]) { self.input.append(bytes) }

    /// No more will be appended.
    public mutating func finishInput() { self.input.finishInput() }

    /// The fields of the next row, as UTF-8; nil when more is needed or all is read.
    public mutating func next() throws(FormatError) -> [[UInt8]]? {
        while self.input.isReady {
            self.line = self.input.line
            let start = self.input.start
            switch self.input.bytes.withUnsafeBufferPointer({ self.parseRow($0, from: start) }) {
            case .complete(let fields, let end):
                let isText = Self.isUTF8(self.input.bytes[start..<end])
                let isEmpty = fields == [[]] && self.input.bytes[start] != .quote
                self.input.consume(upTo: end)
                guard isText else { throw FormatError("The row is not valid UTF-8") }
                if !isEmpty { return fields }
            case .incomplete where self.input.isFinished:
                self.input.skipLine(from: start)
                throw FormatError("A quoted field has no closing quote")
            case .incomplete:
                try self.input.requestMoreInput()
                return nil
            case .malformed(let message, let index):
                self.input.skipLine(from: index)
                throw FormatError(message)
            }
        }
        return nil
    }

    private static func isUTF8(_ bytes: ArraySlice<UInt8>) -> Bool {
        (try? UTF8Span(validating: bytes.span)) != nil
    }

    private func parseRow(_ bytes: UnsafeBufferPointer<UInt8>, from start: Int) -> RowParseResult {
        var fields: [[UInt8]] = []
        var index = start
        while index < bytes.count {
            let begin = index
            var field: [UInt8]
            if bytes[index] == .quote {
                guard let quoted = Self.parseQuoted(bytes, &index) else { return .incomplete }
                field = quoted
                if bytes[index] == .carriageReturn {
                    guard index + 1 < bytes.count else { return .incomplete }
                    if bytes[index + 1] == .lineFeed { index += 1 }
                }
            } else {
                while bytes[index] != self.delimiter, bytes[index] != .lineFeed,
                    bytes[index] != .quote
                {
                    index += 1
                    guard index < bytes.count else { return .incomplete }
                }
                field = Array(bytes[begin..<index])
                if bytes[index] == .lineFeed, field.last == .carriageReturn { field.removeLast() }
            }
            fields.append(field)
            if bytes[index] == .lineFeed { return .complete(fields, end: index + 1) }
            guard bytes[index] == self.delimiter else {
                return .malformed(
                    "A quote in a field must be doubled, and the field be in quotes",
                    at: index
                )
            }
            index += 1
        }
        return .incomplete
    }

    /// Parses a quoted field and leaves `index` on the byte after it; nil if that byte has not
    /// arrived.
    private static func parseQuoted(_ bytes: UnsafeBufferPointer<UInt8>, _ index: inout Int)
        -> [UInt8]?
    {
        var field: [UInt8] = []
        while let end = bytes[(index + 1)...].firstIndex(of: .quote), end + 1 < bytes.count {
            field += bytes[index + 1..<end]
            index = end + 1
            guard bytes[index] == .quote else { return field }
            field.append(.quote)
        }
        return nil
    }
}
