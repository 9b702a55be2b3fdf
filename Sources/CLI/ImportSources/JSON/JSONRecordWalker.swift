import CommandKit
import JSON

/// One pass over a JSON file, which finds the text of each record where the layout puts it.
final class JSONRecordWalker {
    enum Event {
        /// The text of a record, with its table if the enclosing document names one.
        case record(JSONScanner.UnparsedValue, table: String?)
        /// A document that holds no records where the layout expects them.
        case rejection(RowRejection, line: Int)
        case ignoredMember(String)
        case warning(String)
    }

    /// Unwinds the walk when the handler has seen enough.
    private static let stop = ClusterError("the walk was stopped", hint: "")

    private let scanner: JSONScanner
    private let layout: JSONLayout
    private let handle: (Event) throws(ClusterError) -> Bool
    /// The member by which the latest page announces another.
    private var continuation: String?

    private init(
        _ scanner: JSONScanner,
        _ layout: JSONLayout,
        _ handle: @escaping (Event) throws(ClusterError) -> Bool
    ) {
        self.scanner = scanner
        self.layout = layout
        self.handle = handle
    }

    /// Passes each event to `handle` until that returns false; returns whether the file ended.
    static func walk(
        _ scanner: JSONScanner,
        layout: JSONLayout,
        onEvent handle: (Event) throws(ClusterError) -> Bool
    ) throws(ClusterError) -> Bool {
        do throws(ClusterError) {
            try withoutActuallyEscaping(handle) { handle throws(ClusterError) in
                try JSONRecordWalker(scanner, layout, handle).readFile()
            }
            return true
        } catch {
            guard error == Self.stop else { throw error }
            return false
        }
    }

    private func emit(_ event: Event) throws(ClusterError) {
        guard try self.handle(event) else { throw Self.stop }
    }

    private func readFile() throws(ClusterError) {
        while try self.scanner.peek() != nil {
            if self.layout.isLines {
                try self.emit(.record(self.scanner.readUnparsedValue(isLine: true), table: nil))
            } else if try self.scanner.consume("[") {
                while try self.scanner.nextElement() { try self.readDocument() }
            } else {
                try self.readDocument()
            }
        }
        guard let member = self.continuation else { return }
        try self.emit(
            .warning(
                "the file is incomplete: its last page has a \(member); append the remaining "
                    + "pages, or run the AWS CLI without --max-items and --no-paginate"
            )
        )
    }

    private func readDocument() throws(ClusterError) {
        if self.layout.shape == .records { return try self.readRecord(table: nil) }
        _ = try self.scanner.peek()
        let line = self.scanner.line
        switch self.layout.shape {
        case .member(let path):
            if try self.readRecords(atPath: path[...]) { return }
            try self.emit(
                .rejection(
                    RowRejection("no member \(JSONLayout.formatNameList([path]))"),
                    line: line
                )
            )
        case .envelopes:
            if try self.readWrapperObject() { return }
            try self.emit(
                .rejection(RowRejection("not a request or response with items"), line: line)
            )
        default: try self.readTables()
        }
    }

    private func readRecord(table: String?) throws(ClusterError) {
        try self.emit(.record(self.scanner.readUnparsedValue(), table: table))
    }

    /// Reads an array of records, a single record, or null.
    private func readRecords(table: String? = nil) throws(ClusterError) {
        if try self.scanner.peek() == "n" { return try self.scanner.skipValue() }
        guard try self.scanner.consume("[") else { return try self.readRecord(table: table) }
        while try self.scanner.nextElement() { try self.readRecord(table: table) }
    }

    /// Reads an object that maps table names to records.
    private func readTables() throws(ClusterError) {
        guard try self.scanner.consume("{") else { return try self.readRecords() }
        while let name = try self.scanner.nextName() { try self.readRecords(table: name) }
    }

    /// Enters an object, or skips any other value.
    private func enterObject() throws(ClusterError) -> Bool {
        if try self.scanner.consume("{") { return true }
        try self.scanner.skipValue()
        return false
    }

    /// Reads the records at a path, and returns whether the path exists.
    private func readRecords(atPath path: Substring) throws(ClusterError) -> Bool {
        guard try self.enterObject() else { return false }
        var isFound = false
        while let name = try self.scanner.nextName() {
            if name == path {
                isFound = true
                try self.readRecords()
            } else if path.hasPrefix(name + ".") {
                isFound = try self.readRecords(atPath: path.dropFirst(name.count + 1)) || isFound
            } else {
                try self.scanner.skipValue()
                try self.emit(.ignoredMember(name))
            }
        }
        return isFound
    }

    /// Reads a request, response or model; returns false for a document that is none of them.
    private func readWrapperObject() throws(ClusterError) -> Bool {
        guard try self.enterObject() else { return false }
        var (hasItems, hasOthers) = (false, false)
        self.continuation = nil
        while let name = try self.scanner.nextName() {
            switch name {
            case "Items", "Item", "TransactItems": try self.readRecords()
            case "Responses", "RequestItems", "UnprocessedItems": try self.readTables()
            case "DataModel": try self.readWorkbenchModels()
            default:
                hasOthers = hasOthers || !JSONLayout.metadata.contains(name)
                try self.readMetadataMember(name)
                continue
            }
            hasItems = true
        }
        return hasItems || !hasOthers
    }

    private func readMetadataMember(_ name: String) throws(ClusterError) {
        guard JSONLayout.metadata.contains(name) else {
            try self.scanner.skipValue()
            return try self.emit(.ignoredMember(name))
        }
        let value = try self.scanner.parseValue()
        if [.null, .object([]), .string("")].contains(value) { return }
        if name == "LastEvaluatedKey" || name == "NextToken" { self.continuation = name }
        guard name == "UnprocessedKeys" else { return }
        try self.emit(
            .warning(
                "a response has UnprocessedKeys: those items are missing, unless a later "
                    + "response in the file has them"
            )
        )
    }

    /// Reads the tables of a NoSQL Workbench model.
    private func readWorkbenchModels() throws(ClusterError) {
        guard try self.scanner.consume("[") else { return try self.readMetadataMember("DataModel") }
        var known = self.layout.models[...]
        while try self.scanner.nextElement() {
            try self.readTableData(of: known.popFirst()?["TableName"]?.string, hasFacets: true)
        }
    }

    /// Reads the items of a model's table or facet.
    ///
    /// The name comes from the layout, because `TableName` may follow `TableData`.
    private func readTableData(of table: String?, hasFacets: Bool) throws(ClusterError) {
        guard try self.enterObject() else { return }
        var table = table
        while let name = try self.scanner.nextName() {
            if name == "TableName" {
                table = try self.scanner.parseValue().string
            } else if name == "TableData" {
                try self.readRecords(table: table ?? "")
            } else if name == "TableFacets", hasFacets, try self.scanner.consume("[") {
                while try self.scanner.nextElement() {
                    try self.readTableData(of: table, hasFacets: false)
                }
            } else {
                try self.scanner.skipValue()
            }
        }
    }
}
