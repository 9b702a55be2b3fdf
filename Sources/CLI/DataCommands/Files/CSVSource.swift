import CommandKit
import DataModel
import ImportExportFormats

/// Rows of fields, of which the first names the columns.
final class CSVSource: Source {
    let format = FileFormat.csv
    let remarks: [String] = []
    private(set) var relations: [Relation] = []
    private let input: Input
    private let delimiter: UInt8
    private var names: [String] = []

    /// Without a delimiter it takes that of which the first line has most.
    init(_ input: Input, delimiter: UInt8?) throws(ClusterError) {
        self.input = input
        let header = try InputStream(input).restOfLine() ?? []
        let counts = ",;\t|".utf8.map { byte in (byte, header.count { $0 == byte }) }
        self.delimiter = delimiter ?? counts.max { $0.1 < $1.1 }?.0 ?? 0x2C
        var first: Result<[[UInt8]], Refusal> = .success([])
        try self.records { _, fields in
            first = fields
            return false
        }
        switch first {
        case .failure(let refusal):
            throw ClusterError("\(input.name):1: \(refusal.reason)", hint: Self.headerHint)
        case .success(let fields):
            // Spreadsheets and pandas leave columns without a name.
            self.names = fields.enumerated().map {
                $1.isEmpty ? "column\($0 + 1)" : .init(utf8: $1)
            }
        }
        guard Set(self.names).count == self.names.count else {
            throw ClusterError(
                "\(input.name):1: two columns have the same name",
                hint: Self.headerHint
            )
        }
        self.relations = [try Sample(self, names: self.names).relation(isText: true)]
    }

    private static let headerHint = "The first line of CSV names the columns."

    func read(_ take: (Row) throws(ClusterError) -> Bool) throws(ClusterError) {
        var isHeader = true
        try self.records { (line, fields) throws(ClusterError) in
            defer { isHeader = false }
            guard !isHeader else { return true }
            return try take(Row(line: line, cells: fields.flatMap(self.cells)))
        }
    }

    private func cells(_ fields: [[UInt8]]) -> Result<Row.Cells, Refusal> {
        guard fields.count == self.names.count else {
            let reason = "expected \(Figures.count(self.names.count, "field")), as in the header"
            return .failure(Refusal(reason, found: "\(fields.count)"))
        }
        return .success(zip(self.names, fields).compactMap { $1.isEmpty ? nil : ($0, .string($1)) })
    }

    private func records(
        _ take: (_ line: Int, Result<[[UInt8]], Refusal>) throws(ClusterError) -> Bool
    ) throws(ClusterError) {
        let stream = InputStream(self.input)
        var reader = CSVReader(delimiter: self.delimiter)
        var isAtEnd = false
        while true {
            let fields: Result<[[UInt8]], Refusal>?
            do throws(FormatError) {
                fields = try reader.next().map { .success($0) }
            } catch {
                fields = .failure(Refusal(error.message))
            }
            if let fields {
                guard try take(reader.line, fields) else { return }
            } else if isAtEnd {
                return
            } else if let piece = try stream.next() {
                reader.append(piece)
            } else {
                reader.finish()
                isAtEnd = true
            }
        }
    }
}
