/// Cuts a text that arrives in any pieces into rows and fields, by RFC 4180.
///
/// Lines may end with LF alone, and empty ones are passed over. After an error, reading goes on
/// with the next line.
public struct CSVReader {
    private enum Row {
        case whole([[UInt8]], end: Int)
        case cutOff
        case malformed(String, at: Int)
    }

    private let delimiter: UInt8
    private var input = InputBuffer()
    /// Where the row last given or refused began, from 1.
    public private(set) var line = 0

    public init(delimiter: UInt8 = 0x2C) { self.delimiter = delimiter }

    public mutating func append(_ bytes: [UInt8]) { self.input.append(bytes) }

    /// No more will be appended.
    public mutating func finish() { self.input.finish() }

    /// The fields of the next row, as UTF-8; nil when more is needed or all is read.
    public mutating func next() throws(FormatError) -> [[UInt8]]? {
        while self.input.isReady {
            self.line = self.input.line
            let start = self.input.start
            switch self.input.bytes.withUnsafeBufferPointer({ self.row($0, from: start) }) {
            case .whole(let fields, let end):
                let isText = Self.isUTF8(self.input.bytes[start..<end])
                let isEmpty = fields == [[]] && self.input.bytes[start] != .quote
                self.input.take(upTo: end)
                guard isText else { throw FormatError("The row is not valid UTF-8") }
                if !isEmpty { return fields }
            case .cutOff where self.input.isFinished:
                self.input.skipLine(from: start)
                throw FormatError("A quoted field has no closing quote")
            case .cutOff:
                try self.input.awaitMore()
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

    private func row(_ bytes: UnsafeBufferPointer<UInt8>, from start: Int) -> Row {
        var fields: [[UInt8]] = []
        var index = start
        while index < bytes.count {
            let begin = index
            var field: [UInt8]
            if bytes[index] == .quote {
                guard let quoted = Self.quoted(bytes, &index) else { return .cutOff }
                field = quoted
                if bytes[index] == .carriageReturn {
                    guard index + 1 < bytes.count else { return .cutOff }
                    if bytes[index + 1] == .lineFeed { index += 1 }
                }
            } else {
                while bytes[index] != self.delimiter, bytes[index] != .lineFeed,
                    bytes[index] != .quote
                {
                    index += 1
                    guard index < bytes.count else { return .cutOff }
                }
                field = Array(bytes[begin..<index])
                if bytes[index] == .lineFeed, field.last == .carriageReturn { field.removeLast() }
            }
            fields.append(field)
            if bytes[index] == .lineFeed { return .whole(fields, end: index + 1) }
            guard bytes[index] == self.delimiter else {
                return .malformed(
                    "A quote in a field must be doubled, and the field be in quotes",
                    at: index
                )
            }
            index += 1
        }
        return .cutOff
    }

    /// What stands between quotes; nil unless a byte follows them, at which `index` is left.
    private static func quoted(_ bytes: UnsafeBufferPointer<UInt8>, _ index: inout Int) -> [UInt8]?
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
