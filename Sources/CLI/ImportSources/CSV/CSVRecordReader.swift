import CommandKit

/// Splits text into records and fields, as spreadsheets and scripts write them.
///
/// It accepts more than RFC 4180, which ImportTable's `CSVReader` enforces: a quote inside an
/// unquoted field is text, and spaces may surround fields. Empty lines are skipped.
final class CSVRecordReader {
    typealias Field = CSVValue.Field

    /// The number of columns in an Excel sheet.
    static let columnsMax = 16_384
    private static let recordBytesMax = 16 << 20

    struct Dialect {
        var delimiter: UInt8
        var hasQuotes = true
        var trimsSpaces = false
        /// Whether a CR without LF ends a line; otherwise it is text.
        var endsLinesWithCR = false
        var skippedLines = 0
    }

    struct Record {
        var line: Int
        /// The record as the file has it, with its line ending.
        var text: Field = []
        /// At most one more than ``CSVRecordReader/columnsMax``.
        var fields: [Field] = []
        var quotedFields = 0
        /// Whether a quoted field contains a quote, a delimiter or a line break.
        var needsQuotes = false
        /// Whether an unquoted field contains a quote.
        var hasBareQuote = false
        /// Whether a quoted field continues on another line.
        var spansLines = false
        var failure: RowRejection?

        /// The number of fields up to the last one that is not empty.
        var width: Int { self.fields.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0 }
    }

    private let dialect: Dialect
    private let stream: InputStream
    private var bytes: [UInt8] = []
    private var start = 0
    private var line = 1
    /// Whether the input has ended; the last byte is then a line feed.
    private var isFinished = false

    init(_ input: ImportInput, _ dialect: Dialect) {
        self.dialect = dialect
        self.stream = InputStream(input)
    }

    func next() throws(ClusterError) -> Record? {
        while self.start < self.bytes.count || !self.isFinished {
            let isLast = self.isFinished || self.bytes.count - self.start > Self.recordBytesMax
            var record = Record(line: self.line)
            let isSkipped = self.line <= self.dialect.skippedLines
            let end =
                isSkipped
                ? self.endOfLine(from: self.start) : self.parse(into: &record, isLast: isLast)
            guard let end else {
                guard !isLast else {
                    let hint = "Check that this is a CSV file, or set --format."
                    throw self.stream.makeError("a row is over 16 MiB", line: self.line, hint: hint)
                }
                try self.fillBuffer()
                continue
            }
            record.text = self.bytes[self.start..<end]
            self.line += record.spansLines ? self.lineCount(self.start..<end) : 1
            self.start = end
            if record.spansLines { record.failure?.found += "through line \(self.line - 1)" }
            let isBlank = record.fields.count == 1 && record.quotedFields == 0 && record.width == 0
            if record.failure != nil || !isSkipped && !isBlank { return record }
        }
        return nil
    }

    /// Doubles the unread bytes, so that parsing a long record again takes linear time in all.
    private func fillBuffer() throws(ClusterError) {
        self.bytes = Array(self.bytes[self.start...])
        self.start = 0
        let wanted = min(2 * self.bytes.count, Self.recordBytesMax)
        while self.bytes.count <= wanted, !self.isFinished {
            let piece = try self.stream.next()
            self.bytes += piece ?? [0x0A]
            self.isFinished = piece == nil
        }
    }

    private func isLineEnd(_ byte: UInt8) -> Bool {
        byte == 0x0A || byte == 0x0D && self.dialect.endsLinesWithCR
    }

    /// Returns the offset after the next line ending, or nil if more bytes are needed.
    private func endOfLine(from index: Int) -> Int? {
        guard let end = self.bytes[index...].firstIndex(where: self.isLineEnd) else { return nil }
        if self.bytes[end] == 0x0A { return end + 1 }
        return end + 1 < self.bytes.count ? end + (self.bytes[end + 1] == 0x0A ? 2 : 1) : nil
    }

    private func lineCount(_ range: Range<Int>) -> Int {
        var (index, count) = (range.lowerBound, 0)
        while index < range.upperBound, let end = self.endOfLine(from: index) {
            (index, count) = (end, count + 1)
        }
        return count
    }

    /// Returns the offset after the record, or nil if more bytes are needed.
    ///
    /// A record with a malformed quoted field ends with the line on which that field begins, so a
    /// stray quote costs one row.
    private func parse(into record: inout Record, isLast: Bool) -> Int? {
        let (bytes, dialect) = (self.bytes, self.dialect)
        var index = self.start
        while true {
            while dialect.trimsSpaces, index < bytes.count, self.isPadding(bytes[index]) {
                index += 1
            }
            guard index < bytes.count else { return nil }
            let begin = index
            var field: Field
            if dialect.hasQuotes, bytes[index] == 0x22 {
                let quoted = self.readQuotedField(at: &index)
                guard index < bytes.count || isLast else { return nil }
                guard let quoted, index < bytes.count,
                    bytes[index] == dialect.delimiter || self.isLineEnd(bytes[index])
                else {
                    record.failure = RowRejection(
                        "unbalanced quote; if quotes are text: --quote none"
                    )
                    return self.endOfLine(from: begin)
                }
                field = quoted
                record.quotedFields += 1
                let spansLines = field.contains(where: self.isLineEnd)
                record.spansLines = record.spansLines || spansLines
                if spansLines || field.contains(where: { $0 == 0x22 || $0 == dialect.delimiter }) {
                    record.needsQuotes = true
                }
            } else {
                let carriageReturn: UInt8 = dialect.endsLinesWithCR ? 0x0D : 0x0A
                while case let byte = bytes[index], byte != dialect.delimiter, byte != 0x0A,
                    byte != carriageReturn
                {
                    if byte == 0x22 { record.hasBareQuote = true }
                    index += 1
                    guard index < bytes.count else { return nil }
                }
                var end = index
                while end > begin, bytes[index] == 0x0A, bytes[end - 1] == 0x0D { end -= 1 }
                while dialect.trimsSpaces, end > begin, self.isPadding(bytes[end - 1]) { end -= 1 }
                field = bytes[begin..<end]
            }
            if record.fields.count <= Self.columnsMax { record.fields.append(field) }
            guard bytes[index] == dialect.delimiter else { return self.endOfLine(from: index) }
            index += 1
        }
    }

    private func isPadding(_ byte: UInt8) -> Bool {
        (byte == 0x20 || byte == 0x09) && byte != self.dialect.delimiter
    }

    /// Reads a quoted field and the padding after it; returns nil if the bytes end within it.
    private func readQuotedField(at index: inout Int) -> Field? {
        let bytes = self.bytes
        var unescaped: Field = []
        while let end = bytes[(index + 1)...].firstIndex(of: 0x22), end + 1 < bytes.count {
            let part = bytes[index + 1..<end]
            index = end + 1
            guard bytes[index] == 0x22 else {
                while index < bytes.count, !self.isLineEnd(bytes[index]),
                    self.isPadding(bytes[index]) || bytes[index] == 0x0D
                {
                    index += 1
                }
                return unescaped.isEmpty ? part : unescaped + part
            }
            unescaped += part
            unescaped.append(0x22)
        }
        index = bytes.count
        return nil
    }
}

extension CSVRecordReader.Record {
    /// Whether a record of several lines would be several whole rows if its quotes were text.
    func looksLikeSeveralRows(columns: Int, delimiter: UInt8) -> Bool {
        self.spansLines && columns > 1
            && self.text.split { $0 == 0x0A || $0 == 0x0D }.allSatisfy { line in
                line.count { $0 == delimiter } == columns - 1
            }
    }
}
