import DataModel
import DynamoAPI
import History
import JSON

/// A request for one page of a query or scan, as a history records it.
struct RecordedPage {
    let table: String
    private let index: String?
    /// The key attributes of the table or index that is read.
    private let keys: [KeyAttribute]
    private let schema: KeySchema
    private var range: IndexRange?
    private var isBackward = false
    private let isConsistent: Bool
    private let hasFilter: Bool
    private let limit: Int?
    private var segment: ScanSegment?
    private let after: Item?

    /// The table and the index that a query or scan reads; nil for all other operations.
    static func target(of operation: Operation) -> (table: String, index: String?)? {
        switch operation {
        case .query(let request): (request.table, request.index)
        case .scan(let request): (request.table, request.index)
        default: nil
        }
    }

    /// Returns nil unless the operation is a query or scan with a valid index and key condition.
    init?(_ operation: Operation, _ keys: TableKeys) {
        guard let target = Self.target(of: operation),
            let own = target.index.map(keys.keys(ofIndex:)) ?? IndexKeys(keys.schema)
        else { return nil }
        self.table = target.table
        self.index = target.index
        self.keys = own.attributes
        self.schema = keys.schema
        switch operation {
        case .query(let request):
            guard let range = request.range(of: own) else { return nil }
            self.range = range
            self.isBackward = !request.scansForward
            self.isConsistent = request.consistentRead
            self.hasFilter = request.filter != nil || request.queryFilter != nil
            self.limit = request.limit
            self.after = request.exclusiveStartKey
        case .scan(let request):
            self.isConsistent = request.consistentRead
            self.hasFilter = request.filter != nil || request.scanFilter != nil
            self.limit = request.limit
            self.segment = request.segment
            self.after = request.exclusiveStartKey
        default: return nil
        }
    }

    // MARK: Events

    func request(
        _ id: UInt64,
        client: UInt32,
        region: RegionRank,
        _ names: inout HistoryNames,
        time: HistoryTime
    ) -> PageRequest {
        let letters = self.keys.map { $0.type.attributeType.code }
        var event = PageRequest(
            id: id,
            client: client,
            region: region,
            table: names.table(self.table),
            order: names.text(letters.joined()),
            time: time
        )
        event.index = self.index.map { names.text($0) }
        if let range = self.range {
            let bounds = Self.bounds(range.last, &names)
            let prefix = range.partition + range.equal + bounds.equal
            event.prefix = names.text(ItemKey.text(prefix))
            event.range = bounds.range
        }
        event.isBackward = self.isBackward
        event.isConsistent = self.isConsistent
        event.isPartial = self.hasFilter
        event.limit = self.limit.map { UInt64($0) }
        event.segment = self.segment.map { HistoryScanSegment(UInt64($0.index), of: UInt64($0.total)) }
        event.after = self.after.flatMap { self.cursorText(of: $0) }.map { names.text($0) }
        return event
    }

    private static func bounds(
        _ bounds: SortKeyBounds,
        _ names: inout HistoryNames
    ) -> (equal: [AttributeValue], range: RowRange?) {
        func range(_ relation: RowRange.Relation, _ value: AttributeValue) -> RowRange {
            RowRange(relation, names.text(ItemKey.text([value])))
        }
        switch bounds {
        case .all: return ([], nil)
        case .equal(let value): return ([value], nil)
        case .less(let value): return ([], range(.less, value))
        case .lessOrEqual(let value): return ([], range(.atMost, value))
        case .greater(let value): return ([], range(.more, value))
        case .greaterOrEqual(let value): return ([], range(.atLeast, value))
        case .beginsWith(let value): return ([], range(.begins, value))
        case .between(let low, let high):
            var between = range(.between, low)
            between.to = names.text(ItemKey.text([high]))
            return ([], between)
        }
    }

    /// Returns a response's rows and its `LastEvaluatedKey`.
    ///
    /// Returns nil if the items lack their keys, as with a projection or a count.
    func rows(_ response: JSONValue) -> (rows: [Row], last: String?)? {
        guard let items = response["Items"]?.array else { return nil }
        var rows: [Row] = []
        rows.reserveCapacity(items.count)
        for json in items {
            let names = self.schema.attributes + (self.index == nil ? [] : self.keys)
            guard let item = Self.item(json, names),
                let key = try? ItemKey(self.schema, from: item).text(self.schema)
            else { return nil }
            let write = RecordedOperation.writeName(ofItem: json)
            let indexKey = self.index == nil ? nil : Self.text(item, self.keys)
            guard self.index == nil || indexKey != nil else { return nil }
            rows.append(Row(key: key, write: write, indexKey: indexKey))
        }
        guard let last = response["LastEvaluatedKey"] else { return (rows, nil) }
        let names = last.members?.map { Array($0.name.utf8) } ?? []
        let attributes = (self.schema.attributes + self.keys).filter { names.contains($0.name) }
        return (rows, Self.item(last, attributes).flatMap { self.cursorText(of: $0) })
    }

    struct Row {
        var key: String
        var write: String?
        var indexKey: String?
    }

    // MARK: Keys

    /// Some attributes of an item in JSON, read as a node would read them.
    private static func item(_ json: JSONValue, _ attributes: [KeyAttribute]) -> Item? {
        var members: [JSONValue.Member] = []
        for attribute in attributes {
            let name = String(decoding: attribute.name, as: UTF8.self)
            guard !members.contains(where: { $0.name == name }) else { continue }
            guard let value = json[name] else { return nil }
            members.append(.init(name, value))
        }
        return try? ItemJSON.read(JSONValue.object(members).serialized())
    }

    private static func text(_ item: Item, _ attributes: [KeyAttribute]) -> String? {
        var values: [AttributeValue] = []
        for attribute in attributes {
            guard let value = item[attribute.name]?.unpacked(),
                value.type == attribute.type.attributeType
            else { return nil }
            values.append(value)
        }
        return ItemKey.text(values)
    }

    /// Formats the key at which a page begins or ends.
    private func cursorText(of key: Item) -> String? {
        Self.text(key, self.schema.attributes + (self.index == nil ? [] : self.keys))
    }
}
