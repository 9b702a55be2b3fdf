public import DataModel
import JSON

/// Turns the answers of the core into the JSON that SDKs read.
public enum ResponseEncoder {
    /// An item as DynamoDB JSON: `{"pk":{"S":"a"}}`.
    public static func encode(_ item: Item) -> [UInt8] {
        var writer = JSONWriter(reserving: 512)
        writer.item(item)
        return writer.bytes
    }

    public static func encode(_ response: OperationResponse) -> [UInt8] {
        switch response {
        case .written(let body): return body
        case .itemChanged(let answer) where answer.isEmpty:
            return [UInt8(ascii: "{"), UInt8(ascii: "}")]
        default: break
        }
        var writer = JSONWriter(reserving: self.estimate(response))
        writer.beginObject()
        switch response {
        case .getItem(let answer): writer.write(answer)
        case .itemChanged(let answer): writer.write(answer)
        case .page(let page): writer.write(page)
        case .batchGetItem(let answer): writer.write(answer)
        case .batchWriteItem(let answer): writer.write(answer)
        case .transactGetItems(let answer): writer.write(answer)
        case .transactWriteItems(let answer): writer.write(answer)
        case .statement(let answer): writer.write(answer)
        case .table(let table):
            writer.name("Table")
            writer.write(table)
        case .tableChanged(let table):
            writer.name("TableDescription")
            // Of all that change tables, DeleteTable alone leaves them in this state.
            writer.write(table, hasDefinition: table.status != .deleting)
        case .stream(let answer): writer.write(answer)
        case .written: break
        }
        writer.endObject()
        return writer.bytes
    }

    /// About how long an answer becomes, so that a long one is not copied while it grows.
    private static func estimate(_ response: OperationResponse) -> Int {
        switch response {
        case .getItem(let answer): 512 + self.estimate(answer.item)
        case .itemChanged(let answer): 512 + self.estimate(answer.attributes)
        case .page(let page): (page.items ?? []).reduce(512) { $0 + self.estimate($1) }
        case .batchGetItem(let answer):
            answer.results.reduce(512) { $1.items.reduce($0) { $0 + self.estimate($1) } }
        case .transactGetItems(let answer): answer.items.reduce(512) { $0 + self.estimate($1) }
        case .statement(.page(let page)): page.items.reduce(512) { $0 + self.estimate($1) }
        case .statement(.slots(let slots, _)):
            slots.reduce(512) { $0 + 64 + self.estimate($1.item) }
        case .statement(.items(let items, _)): items.reduce(512) { $0 + self.estimate($1) }
        case .stream(.records(let records, _)):
            records.reduce(512) {
                $0 + 512 + self.estimate($1.key) + self.estimate($1.former)
                    + self.estimate($1.current)
            }
        case .tableChanged, .table, .batchWriteItem, .transactWriteItems, .stream, .written: 512
        }
    }

    /// Names and types take several times their packed form, long values little more than once.
    private static func estimate(_ item: Item?) -> Int {
        guard let count = item?.bytes.count else { return 0 }
        return 64 + count + count / 8
    }

    /// `{"__type": …, "message": …}`; errors of the service's front end spell `Message`.
    public static func encode(_ error: ServiceError) -> [UInt8] {
        var writer = JSONWriter(reserving: 256)
        writer.beginObject()
        writer.member("__type", error.kind.typeName)
        if !error.reasons.isEmpty {
            writer.objects("CancellationReasons", error.reasons) { writer, reason in
                writer.member("Code", reason.code.rawValue)
                if let message = reason.message { writer.member("Message", message) }
                if let item = reason.item { writer.member("Item", item) }
            }
        }
        if !error.throttles.isEmpty {
            let write = { (writer: inout JSONWriter, throttle: Throttle) in
                writer.member("reason", throttle.reason)
                writer.member("resource", throttle.resource)
            }
            if error.kind == .throttling {
                writer.objects("throttlingReasons", error.throttles, write)
            } else {
                writer.objects("ThrottlingReasons", error.throttles, write)
            }
        }
        if !error.message.isEmpty {
            writer.name(error.kind.spellsMessageWithCapital ? "Message" : "message")
            writer.string(error.message)
        }
        if let item = error.item { writer.member("Item", item) }
        writer.endObject()
        return writer.bytes
    }
}
