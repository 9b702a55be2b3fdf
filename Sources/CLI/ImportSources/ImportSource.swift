public import CommandKit
public import DataModel
import UserText

/// A table of a database, or the rows of a plain file.
public struct ImportSourceTable: Equatable, Sendable {
    public struct Column: Equatable, Sendable {
        public var name: String
        public var type: ColumnType
        public var isRequired = false
    }

    /// A foreign key.
    public struct ForeignKey: Equatable, Sendable {
        public var columns: [String]
        public var relation: String
        /// The referenced columns; empty means the primary key.
        public var targets: [String]
        /// Whether the key has `ON DELETE CASCADE`.
        public var isCascading = false
    }

    /// The relation name that a mapping uses for a plain file.
    static let rows = "rows"

    public var name: String
    public var columns: [Column] = []
    /// The primary key that the file declares.
    public var key: [String] = []
    public var references: [ForeignKey] = []
    /// Whether the file has no definition of this table, so that a key is guessed from its rows.
    var needsKey = false

    func column(named name: String) -> Column? { self.columns.first { $0.name == name } }
}

/// Why a row does not become an item.
public struct RowRejection: Error, Equatable, Sendable {
    /// The cause, worded identically for all rows that the same fix would cure.
    public var reason: String
    /// The offending value in this row.
    public var found = ""

    public init(_ reason: String, found: String = "") {
        self.reason = reason
        self.found = found
    }
}

/// One row of a file; SQL NULLs and empty CSV fields have no cell.
public struct SourceRow {
    public typealias Cells = [(name: String, value: AttributeValue)]

    /// The index of the row's relation in its source.
    public var relation = 0
    /// The row's line number, if the format has one.
    public var line: Int?
    public var cells: Result<Cells, RowRejection>
}

/// The table that the write requests in a file name.
public struct ImportDestination: Equatable, Sendable {
    public var table: String
    /// Whether the file is a batch or a transaction, and not the input of `put-item`.
    public var isBatch: Bool
}

/// The relations and rows of an input file in any format.
public protocol ImportSource: AnyObject {
    var format: FileFormat { get }
    var relations: [ImportSourceTable] { get }
    /// Warnings about content that is skipped or guessed.
    var warnings: [String] { get }
    /// The table to which the file's requests write, if it consists of such requests.
    var destination: ImportDestination? { get }
    /// The first statement, such as `REPLACE`, that decides between rows with equal keys.
    var firstUpsert: UnappliedWrite? { get }
    /// The first condition of a put request, among the rows that have been read.
    var firstCondition: UnappliedWrite? { get }

    /// Passes each row to `take`, from the first, until it returns false.
    func forEachRow(_ take: (SourceRow) throws(ClusterError) -> Bool) throws(ClusterError)
}

extension ImportSource {
    public var destination: ImportDestination? { nil }
    public var firstUpsert: UnappliedWrite? { nil }
    public var firstCondition: UnappliedWrite? { nil }
}

/// The kinds of file that are read, by the names that `--format` takes.
public enum FileFormat: String, CaseIterable, Sendable {
    case json, csv, sqlite, postgres, mysql, sql
    case dynamoDBJSON = "dynamodb-json"
    case sqliteDump = "sqlite-dump"

    public var title: String {
        switch self {
        case .json: "JSON"
        case .dynamoDBJSON: "DynamoDB JSON"
        case .csv: "CSV"
        case .sqlite: "an SQLite database"
        case .sqliteDump: "an SQLite dump"
        case .postgres: "a PostgreSQL dump"
        case .mysql: "a MySQL dump"
        case .sql: "standard SQL"
        }
    }

    /// Whether rows may have any attributes, and their values say what they are.
    public var isJSON: Bool { self == .json || self == .dynamoDBJSON }

    /// Detects the format from a file's first bytes and, if those are ambiguous, its name.
    public init(of input: ImportInput) throws(ClusterError) {
        let start = try InputStream(input, allowsBinary: true).next() ?? []
        let text = String(decoding: start.prefix(65_536), as: UTF8.self)
        let fileExtension = FileFormatDetector.fileExtension(of: input)
        try FileFormatDetector.rejectUnsupported(input, start: start, fileExtension: fileExtension)
        let first = text.split(whereSeparator: \.isWhitespace).first?.uppercased() ?? ""
        if text.hasPrefix("SQLite format 3\0") {
            self = .sqlite
        } else if text.hasPrefix("PGDMP") {
            throw ClusterError(
                "\(input.name) is a pg_dump archive, which only PostgreSQL reads",
                hint:
                    "pg_restore -f - \(TextEscaper.quoteForShell(input.name)) | "
                    + "atoll table import - --name NAME"
            )
        } else if first.hasPrefix("$ION_1_0") {
            throw ClusterError(
                "\(input.name) is Ion, which only ImportTable reads",
                hint: "Export as dynamodb-json, or call ImportTable with InputFormat ION."
            )
        } else if ["csv", "tsv", "tab"].contains(fileExtension) {
            self = .csv
        } else if first.hasPrefix("{") || first.hasPrefix("[") || fileExtension.contains("json") {
            self = try JSONSource.isDynamoDBJSON(input) ? .dynamoDBJSON : .json
        } else if fileExtension == "sql" || Self.sqlStarts.contains(first)
            || first.hasPrefix("/*") || first.hasPrefix("--")
        {
            self = try SQLDialects.detectFormat(of: input)
        } else if start.prefix(4_096).contains(0) {
            let offset = start.firstIndex(of: 0) ?? 0
            throw InputStream(input).makeError(
                "neither UTF-8 text nor an SQLite database",
                line: TextPosition(offset: offset, in: start).line,
                hint: "\"atoll help table import\" lists the supported formats. If it is text: "
                    + TextEncoding.conversionHint(for: input.name, hasOption: true)
            )
        } else {
            self = .csv
        }
    }

    private static let sqlStarts = ["PRAGMA", "BEGIN", "BEGIN;", "CREATE", "DROP", "SET", "INSERT"]

    /// Opens a file, reading as much as is needed to determine its schema.
    public func openSource(_ input: ImportInput, csv: CSVOptions = .init()) throws(ClusterError)
        -> any ImportSource
    {
        switch self {
        case .json, .dynamoDBJSON: try JSONSource(input, format: self)
        case .csv: try CSVSource(input, options: csv)
        case .sqlite, .sqliteDump: try SQLiteSource(input, format: self)
        case .postgres, .mysql, .sql: try SQLDumpSource(input, format: self)
        }
    }
}
