public import DataModel
import JSON

/// The parameters that Query and Scan share.
protocol PagedRequest {
    var index: String? { get set }
    var filter: [UInt8]? { get set }
    var projection: [UInt8]? { get set }
    var attributesToGet: [[UInt8]]? { get set }
    var bindings: ExpressionBindings { get set }
    var select: SelectMode? { get set }
    var limit: Int? { get set }
    var exclusiveStartKey: Item? { get set }
    var consistentRead: Bool { get set }
    var returnConsumedCapacity: ReturnConsumedCapacity { get set }
}

extension PagedRequest {
    mutating func applyParameters(
        _ parameters: ItemParameters,
        checked: ItemParameters.ValidatedReadOptions
    ) {
        self.index = parameters.index
        self.filter = parameters.filter
        self.projection = parameters.projection
        self.attributesToGet = parameters.legacy?.attributesToGet
        self.bindings = parameters.bindings
        self.select = checked.select
        self.limit = parameters.limit
        self.exclusiveStartKey = parameters.startKey
        self.consistentRead = parameters.consistentRead
        self.returnConsumedCapacity = checked.consumedCapacity
    }
}

/// `Select`: what Query and Scan return of each item that matches.
public enum SelectMode: UInt8, Equatable, Sendable, CaseIterable {
    case allAttributes, allProjectedAttributes, specificAttributes, count
}

/// A page of Query or Scan.
public struct PageResponse: Equatable, Sendable {
    /// The items, or nil if the request selected only the count.
    public var items: [Item]?
    public var count: Int
    /// Items read before the filter.
    public var scannedCount: Int
    /// The size of the scanned items, which is not sent to clients.
    public var scannedBytes = 0
    public var lastEvaluatedKey: Item?
    public var consumed: ConsumedCapacity?

    public init(
        items: [Item]?,
        count: Int,
        scannedCount: Int,
        lastEvaluatedKey: Item? = nil,
        consumed: ConsumedCapacity? = nil
    ) {
        self.items = items
        self.count = count
        self.scannedCount = scannedCount
        self.lastEvaluatedKey = lastEvaluatedKey
        self.consumed = consumed
    }
}

extension JSONWriter {
    mutating func writePageResponse(_ page: PageResponse) {
        if let items = page.items { self.writeArray("Items", items) { $0.writeItem($1) } }
        self.writeMember("Count", page.count)
        self.writeMember("ScannedCount", page.scannedCount)
        if let key = page.lastEvaluatedKey { self.writeItemMember("LastEvaluatedKey", key) }
        self.writeConsumedCapacity(page.consumed)
    }
}
