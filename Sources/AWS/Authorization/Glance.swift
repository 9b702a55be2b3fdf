import DataModel
public import DynamoAPI
import IAMPolicy
import JSON

/// A request on one table, of which no more is read than most policies ask for.
///
/// It can allow, and never refuses: what it does not allow gets a ``Hearing``. It validates
/// nothing, which is left to the node; but of a valid request it sees what a ``Call`` sees.
public final class Glance {
    public let place: TablePlace
    let action: String
    let index: String?
    private let bytes: [UInt8]
    /// Where the key or the item lies.
    private let item: Range<Int>?

    private static let operations: [(operation: ServiceOperation, subject: Subject)] = [
        (.getItem, .key), (.putItem, .item), (.updateItem, .key), (.deleteItem, .key),
        (.query, .index), (.scan, .index),
    ]

    /// The one member beside the table's name that matters.
    private enum Subject {
        case key, item, index

        var name: StaticString {
            switch self {
            case .key: "Key"
            case .item: "Item"
            case .index: "IndexName"
            }
        }
    }

    /// Nil for other operations, and for what is not plainly written.
    public init?(_ operation: ServiceOperation, body: Range<Int>, in bytes: [UInt8], region: String)
    {
        guard let subject = Self.operations.first(where: { $0.operation === operation })?.subject
        else { return nil }
        var (table, index, item) = (String?.none, String?.none, Range<Int>?.none)
        let isPlain = Self.read(body, of: bytes) { (json) throws(JSONError) in
            try json.beginObject()
            while let name = try json.nextName() {
                if json.isText(name, "TableName") {
                    guard table == nil else { return false }
                    table = try json.nextString()
                } else if !json.isText(name, subject.name) {
                    try json.skip()
                } else if index != nil || item != nil {
                    return false
                } else if subject == .index {
                    index = try json.nextString()
                } else {
                    item = json.offset..<body.upperBound
                    try json.skip()
                }
            }
            return true
        }
        guard isPlain == true, let table else { return nil }
        self.place = TablePlace(region: region, mark: .name(table))
        self.action = operation.actions[0]
        self.index = index
        self.bytes = bytes
        self.item = item
    }

    /// Whether a hearing would allow it, as far as what earlier hearings have left can tell.
    public func allows(_ identity: Identity, _ table: TableFacts, _ shortlists: Shortlists) -> Bool
    {
        guard let entry = shortlists.entry(of: identity, table, self.action, index: self.index),
            !entry.needsHearing
        else { return false }
        var budget = Budget()
        let decision = entry.shortlist.decide(context: Context(glance: self, entry: entry), &budget)
        return decision.isAllowed && !entry.needsHearing
    }

    /// A key that it cannot answer makes the decision void.
    private struct Context: RequestContext {
        let glance: Glance
        let entry: Shortlists.Entry

        func values(of key: ContextKey) -> [String]? {
            if key.name == "dynamodb:leadingkeys" {
                let name = self.entry.table.keys.partition[0].name
                if let value = self.glance.string(named: name) { return [value] }
            } else if !key.isOfDynamoDB, let values = self.entry.identity.context.values(of: key) {
                return values
            }
            self.entry.needsHearing = true
            return nil
        }
    }

    /// An attribute of the key or item, if it is a string; no node takes one that is there twice.
    private func string(named wanted: [UInt8]) -> String? {
        guard let item = self.item else { return nil }
        return Self.read(item, of: self.bytes) { (json) throws(JSONError) in
            try json.beginObject()
            while let name = try json.nextName() {
                guard json.withBytes(of: name, { $0.elementsEqual(wanted) }) else {
                    try json.skip()
                    continue
                }
                try json.beginObject()
                guard let type = try json.nextName(), json.isText(type, "S") else { return nil }
                let value = try json.nextString()
                return try json.nextName() == nil ? value : nil
            }
            return nil
        }
    }

    /// The reader's offsets are those of `bytes`; nil where it meets something unexpected.
    private static func read<Value>(
        _ range: Range<Int>,
        of bytes: [UInt8],
        _ body: (inout JSONReader) throws(JSONError) -> Value?
    ) -> Value? {
        bytes.withUnsafeBufferPointer { buffer in
            let input = UnsafeBufferPointer(rebasing: buffer[..<range.upperBound])
            var json = JSONReader(input, at: range.lowerBound)
            return try? body(&json)
        }
    }
}

extension JSONReader {
    fileprivate mutating func nextString() throws(JSONError) -> String {
        let text = try self.string()
        return self.string(of: text)
    }
}
