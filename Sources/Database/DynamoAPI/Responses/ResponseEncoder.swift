public import DataModel
import JSON

/// Encodes responses and errors as DynamoDB JSON.
public enum ResponseEncoder {
    /// An item as DynamoDB JSON: `{"pk":{"S":"a"}}`.
    public static func encode(_ item: Item) -> [UInt8] {
        var writer = JSONWriter(reserving: 512)
        writer.writeItem(item)
        return writer.bytes
    }

    public static func encode(_ response: OperationResponse) -> [UInt8] {
        switch response {
        case .preencoded(let body): return body
        case .itemChanged(let result) where result.isEmpty:
            return [UInt8(ascii: "{"), UInt8(ascii: "}")]
        default: break
        }
        var writer = JSONWriter(reserving: self.estimatedSize(response))
        writer.beginObject()
        switch response {
        case .getItem(let result): writer.writeGetItemResponse(result)
        case .itemChanged(let result): writer.writeItemChangedResponse(result)
        case .page(let page): writer.writePageResponse(page)
        case .batchGetItem(let result): writer.writeBatchGetResponse(result)
        case .batchWriteItem(let result): writer.writeBatchWriteResponse(result)
        case .transactGetItems(let result): writer.writeTransactGetResponse(result)
        case .transactWriteItems(let result): writer.writeTransactWriteResponse(result)
        case .statement(let result): writer.writeStatementResponse(result)
        case .table(let table):
            writer.writeName("Table")
            writer.writeTableDescription(table)
        case .tableChanged(let table):
            writer.writeName("TableDescription")
            // Only DeleteTable returns a table in this state.
            writer.writeTableDescription(table, hasDefinition: table.status != .deleting)
        case .stream(let result): writer.writeStreamResponse(result)
        case .preencoded: break
        }
        writer.endObject()
        return writer.bytes
    }

    /// Estimates the encoded size of a response, to avoid reallocating the buffer.
    private static func estimatedSize(_ response: OperationResponse) -> Int {
        switch response {
        case .getItem(let result): 512 + self.estimatedSize(result.item)
        case .itemChanged(let result): 512 + self.estimatedSize(result.attributes)
        case .page(let page): (page.items ?? []).reduce(512) { $0 + self.estimatedSize($1) }
        case .batchGetItem(let result):
            result.results.reduce(512) { $1.items.reduce($0) { $0 + self.estimatedSize($1) } }
        case .transactGetItems(let result): result.items.reduce(512) { $0 + self.estimatedSize($1) }
        case .statement(.page(let page)): page.items.reduce(512) { $0 + self.estimatedSize($1) }
        case .statement(.batch(let slots, _)):
            slots.reduce(512) { $0 + 64 + self.estimatedSize($1.item) }
        case .statement(.items(let items, _)): items.reduce(512) { $0 + self.estimatedSize($1) }
        case .stream(.records(let records, _)):
            records.reduce(512) {
                $0 + 512 + self.estimatedSize($1.key) + self.estimatedSize($1.former)
                    + self.estimatedSize($1.current)
            }
        case .tableChanged, .table, .batchWriteItem, .transactWriteItems, .stream, .preencoded: 512
        }
    }

    /// Estimates an item's JSON size; names and types expand severalfold, but long values barely
    /// do.
    private static func estimatedSize(_ item: Item?) -> Int {
        guard let count = item?.bytes.count else { return 0 }
        return 64 + count + count / 8
    }

    /// `{"__type": …, "message": …}`; errors of the service's front end spell `Message`.
    public static func encode(_ error: ServiceError) -> [UInt8] {
        var writer = JSONWriter(reserving: 256)
        writer.beginObject()
        writer.writeMember("__type", error.kind.typeName)
        if !error.reasons.isEmpty {
            writer.writeObjectArray("CancellationReasons", error.reasons) { writer, reason in
                writer.writeMember("Code", reason.code.rawValue)
                if let message = reason.message { writer.writeMember("Message", message) }
                if let item = reason.item { writer.writeItemMember("Item", item) }
            }
        }
        if !error.throttles.isEmpty {
            let write = { (writer: inout JSONWriter, throttle: ThrottlingReason) in
                writer.writeMember("reason", throttle.reason)
                writer.writeMember("resource", throttle.resource)
            }
            if error.kind == .throttling {
                writer.writeObjectArray("throttlingReasons", error.throttles, write)
            } else {
                writer.writeObjectArray("ThrottlingReasons", error.throttles, write)
            }
        }
        if !error.message.isEmpty {
            writer.writeName(error.kind.spellsMessageWithCapital ? "Message" : "message")
            writer.writeString(error.message)
        }
        if let item = error.item { writer.writeItemMember("Item", item) }
        writer.endObject()
        return writer.bytes
    }
}
