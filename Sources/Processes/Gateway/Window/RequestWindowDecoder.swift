import DataModel
import DynamoAPI
public import History
public import JSON
import Primitives

/// Decodes the pages of a gateway's ``RequestWindow``, as the recorder decodes live requests.
public struct RequestWindowDecoder: Sendable {
    /// The requests for items in some pages, and the tables that those pages created.
    public struct Decoded: Sendable {
        public var requests: [ObservedRequest] = []
        public var creations: [(table: String, time: HistoryTime)] = []

        public init() {}
    }

    private let schemas: [String: TableKeySchemas]
    /// The rank of each region, by the bytes of its name.
    private let ranks: [ArraySlice<UInt8>: RegionRank]

    /// `tables` has descriptions as DescribeTable returns them, and `regions` the names by rank.
    public init(tables: [String: JSONValue], regions: [String]) {
        self.schemas = tables.compactMapValues(TableKeySchemas.init)
        // A later region can have the name of one that has left.
        self.ranks = Dictionary(
            regions.enumerated().map { (ArraySlice($1.utf8), RegionRank($0)) },
            uniquingKeysWith: max
        )
    }

    /// The hash by which a ``ReplicaTrace`` identifies a table.
    public static func hash(table: String) -> UInt64 { XXHash64.hash(Array(table.utf8)) }

    /// Decodes pages of base64, and skips the reads of `atoll load`, which counts them itself.
    public func decode(_ pages: some Sequence<String>, names: inout HistoryStringTable) -> Decoded {
        var decoded = Decoded()
        for var page in pages {
            let bytes = page.withUTF8 { try? Base64.decode(UnsafeRawBufferPointer($0)) } ?? []
            var reader = ByteReader(bytes)
            while !reader.isAtEnd {
                guard let record = try? WindowRecord(from: &reader) else {
                    preconditionFailure("a supervisor reads the window of its own gateway")
                }
                self.decode(record, in: bytes, names: &names, into: &decoded)
            }
        }
        return decoded
    }

    private func decode(
        _ record: WindowRecord,
        in bytes: [UInt8],
        names: inout HistoryStringTable,
        into decoded: inout Decoded
    ) {
        let api = RequestNameParser.operationName(inTarget: record.target)
        guard let region = self.ranks[record.region], !record.isGenerated || api != "GetItem"
        else { return }
        var subject = ObservedRequest.Subject.item(Self.unknownItem(.update, of: "", &names))
        if let body = record.body {
            let (target, body) = (record.target.indices, body.indices)
            guard
                let operation = try? OperationDecoder.decode(target: target, body: body, in: bytes)
            else { return }
            if record.status == 200, let table = Self.createdTable(by: operation) {
                decoded.creations.append((table, record.end))
            }
            guard let known = self.subject(of: operation, api: api, names: &names) else { return }
            subject = known
        }
        let result: ObservedRequest.Result
        switch record.status {
        case nil: result = .unanswered
        case 200?: result = .succeeded
        case let status?:
            let name = RequestLog.errorName(in: record.errorBody) ?? "status \(status)"
            let error = names.internString(name)
            result = status < 500 ? .rejected(error: error) : .failed(error: error)
        }
        var request = ObservedRequest(
            subject,
            in: region,
            from: record.start,
            until: max(record.start, record.end),
            result: result
        )
        request.isGenerated = record.isGenerated
        decoded.requests.append(request)
    }

    private static func createdTable(by operation: Operation) -> String? {
        guard case .table(.create(let request)) = operation else { return nil }
        return request.table
    }

    /// Returns nil for an operation that concerns no items.
    private func subject(of operation: Operation, api: String, names: inout HistoryStringTable)
        -> ObservedRequest.Subject?
    {
        let tables = RecordedOperation.accessedTables(of: operation)
        guard let first = tables.first else { return nil }
        if let keys = self.schemas[first], let page = RecordedQueryPage(operation, keys) {
            return .page(page.makeRequestEvent(id: 0, client: 0, region: 0, names: &names, time: 0))
        }
        let operations = RecordedOperation.itemOperations(in: operation) {
            self.schemas[$0]?.schema
        }
        var items = operations.map { recorded in
            var item = ObservedRequest.Item(
                key: names.internKey(recorded.key, table: recorded.table),
                hash: XXHash64.hash(recorded.storedKey, seed: Self.hash(table: recorded.table)),
                operation: recorded.kind
            )
            if recorded.kind.isWrite {
                item.request = recorded.details.makeWriteRequest(api: api, names: &names)
            }
            return item
        }
        let undescribed = Set(tables.filter { self.schemas[$0] == nil }).sorted()
        let kind: OperationKind = Self.mayWrite(operation) ? .update : .get
        items += undescribed.map { Self.unknownItem(kind, of: $0, &names) }
        // What remains is a SELECT of many items, or a request with an invalid key.
        if items.isEmpty { items = [Self.unknownItem(.get, of: first, &names)] }
        switch operation {
        case .transactGetItems, .transactWriteItems, .statement(.transaction):
            return .transaction(items)
        case .batchGetItem, .batchWriteItem, .statement(.batch): return .batch(items)
        default: return .item(items[0])
        }
    }

    private static func mayWrite(_ operation: Operation) -> Bool {
        switch operation {
        case .write, .batchWriteItem, .transactWriteItems, .statement: true
        default: false
        }
    }

    private static func unknownItem(
        _ operation: OperationKind,
        of table: String,
        _ names: inout HistoryStringTable
    ) -> ObservedRequest.Item {
        .init(key: names.internKey("?", table: table), hash: nil, operation: operation)
    }
}
