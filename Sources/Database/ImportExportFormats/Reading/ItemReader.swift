public import DataModel
public import JSON

/// What a file of items is written in.
public enum InputFormat: Sendable {
    case json
    case ion
    /// Without a `header` the first row is one; columns of `keys` have their types.
    case csv(delimiter: UInt8, header: [[UInt8]]?, keys: [KeyAttribute])
}

/// An item to be written, and under which condition.
public struct PutRecord: Equatable, Sendable {
    public var item: Item
    public var condition: [UInt8]?
    /// `ExpressionAttributeNames` and `ExpressionAttributeValues`.
    public var names: JSONValue?
    public var values: Item?

    public init(_ item: Item) { self.item = item }
}

/// One record of a file.
public enum InputRecord: Equatable, Sendable {
    case put(PutRecord)
    /// It is well formed, and holds what no item can hold.
    case refused(String)
}

/// Reads the records of one file of an import or a bulk put, which arrives in any pieces.
public struct ItemReader {
    private var records: RecordReader?
    private var rows: CSVItems?

    public init(_ format: InputFormat) {
        switch format {
        case .json: self.records = RecordReader(isIon: false)
        case .ion: self.records = RecordReader(isIon: true)
        case .csv(let delimiter, let header, let keys):
            self.rows = CSVItems(delimiter: delimiter, header: header, keys: keys)
        }
    }

    /// Where the record last given or refused began, from 1.
    public var line: Int { self.records?.line ?? self.rows?.reader.line ?? 0 }

    public mutating func append(_ bytes: [UInt8]) {
        self.records?.input.append(bytes)
        self.rows?.reader.append(bytes)
    }

    /// No more will be appended.
    public mutating func finish() {
        self.records?.input.finish()
        self.rows?.reader.finish()
    }

    /// The next record; nil when more is needed or all is read.
    ///
    /// - Throws: what ends the file, as it does on the service.
    public mutating func next() throws(FormatError) -> InputRecord? {
        if let record = try self.records?.next() { return record }
        return try self.rows?.next()
    }
}
