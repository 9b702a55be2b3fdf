import DataModel
import DynamoAPI
import ImportExportFormats
import JSON
import Primitives

/// Puts items as any client would: in batches, and singly those that have a condition.
///
/// What is throttled is tried again for as long as it takes.
struct BulkWriter {
    struct Write {
        var record: PutRecord
        var key: ItemKey
        var place: RecordPlace
    }

    enum Outcome {
        case written
        case refused(String)
        case conditionFailed(old: Item?)
    }

    static let batchItemsMax = 25
    private static let passing = [
        "ProvisionedThroughputExceededException", "ThrottlingException", "RequestLimitExceeded",
        "TransactionConflictException", "ReplicatedWriteConflictException",
    ]
    private static let refusing = [
        "ValidationException", "SerializationException", "ItemCollectionSizeLimitExceededException",
    ]

    private let context: JobContext
    private let table: String
    private let schema: KeySchema
    private var waves: RequestWaves
    /// What was decided, and not taken yet.
    var outcomes: [(write: Write, outcome: Outcome)] = []
    private(set) var usage = BulkUsage()

    init(_ target: TargetTable, schema: KeySchema, _ context: JobContext) {
        self.context = context
        self.table = target.known.name
        self.schema = schema
        self.waves = RequestWaves(ports: context.ports(of: target.region))
    }

    /// Returns when all are decided; their keys differ, so that their order does not matter.
    mutating func perform(_ writes: [Write]) throws(JobFailure) {
        let plain = writes.filter { $0.record.condition == nil }
        var requests =
            stride(from: 0, to: plain.count, by: Self.batchItemsMax)
            .map { Array(plain[$0...].prefix(Self.batchItemsMax)) }
            + writes.filter { $0.record.condition != nil }.map { [$0] }
        var heardAt = self.context.now
        var pause = Nanoseconds.milliseconds(20)
        while !requests.isEmpty {
            let wave = Array(requests.prefix(RequestWaves.widthMax))
            let answers = self.waves.ask(wave.map(self.request))
            var again = Array(wave[answers.count...])
            for (writes, answer) in zip(wave, answers) {
                if answer.status < 500 { heardAt = self.context.now }
                again += try self.take(answer, to: writes)
            }
            requests.replaceSubrange(..<wave.count, with: again)
            guard !again.isEmpty else { continue }
            guard self.context.now.since(heardAt) < JobContext.patience else {
                throw JobFailure(
                    "InternalServerError",
                    "No node has accepted writes for 30 seconds"
                )
            }
            try Cancellation.check(for: pause)
            pause = min(2 * pause, .milliseconds(500))
        }
    }

    private func request(_ writes: [Write]) -> (operation: String, body: [UInt8]) {
        var json = JSONWriter(reserving: 4_096)
        json.beginObject()
        json.member("ReturnConsumedCapacity", "INDEXES")
        if writes.count > 1 {
            json.beginObject("RequestItems")
            json.name(self.table)
            json.beginArray()
            for write in writes {
                json.beginObject()
                json.beginObject("PutRequest")
                json.name("Item")
                json.item(write.record.item)
                json.endObject()
                json.endObject()
            }
            json.endArray()
            json.endObject()
        } else {
            json.member("TableName", self.table)
            json.name("Item")
            json.item(writes[0].record.item)
            Self.writeCondition(of: writes[0].record, &json)
        }
        json.endObject()
        return (writes.count > 1 ? "BatchWriteItem" : "PutItem", json.bytes)
    }

    /// Without a condition the service passes over names and values.
    private static func writeCondition(of record: PutRecord, _ json: inout JSONWriter) {
        guard let condition = record.condition else { return }
        json.member("ConditionExpression", condition)
        json.member("ReturnValuesOnConditionCheckFailure", "ALL_OLD")
        if let names = record.names {
            json.name("ExpressionAttributeNames")
            json.separate()
            json.verbatim(names.serialized())
        }
        if let values = record.values {
            json.name("ExpressionAttributeValues")
            json.item(values)
        }
    }

    /// Enters what an answer decides, and gives the requests that are still to be made.
    private mutating func take(_ answer: RequestWaves.Answer, to writes: [Write])
        throws(JobFailure) -> [[Write]]
    {
        let json = answer.json
        guard answer.status != 200 else {
            self.usage.add(consumed: json["ConsumedCapacity"])
            let left = (json["UnprocessedItems"]?[self.table]?.array ?? []).compactMap {
                Self.item($0["PutRequest"]?["Item"]).flatMap { try? ItemKey(self.schema, from: $0) }
            }
            for write in writes where !left.contains(write.key) {
                self.usage.add(write.record.item)
                self.outcomes.append((write, .written))
            }
            return left.isEmpty ? [] : [writes.filter { left.contains($0.key) }]
        }
        let name = json.errorName ?? ""
        let message = json.errorMessage ?? "HTTP \(answer.status)"
        if answer.status >= 500 || Self.passing.contains(name) { return [writes] }
        if name == "ConditionalCheckFailedException" {
            let old = Self.item(json["Item"])
            self.usage.add(old)
            self.outcomes.append((writes[0], .conditionFailed(old: old)))
        } else if Self.refusing.contains(name) || answer.status == 413 {
            // A batch does not tell which of its items it refuses.
            guard writes.count == 1 else { return writes.map { [$0] } }
            self.outcomes.append((writes[0], .refused(message)))
        } else {
            throw JobFailure("DynamoDB" + name, message)
        }
        return []
    }

    private static func item(_ json: JSONValue?) -> Item? {
        json.flatMap { try? ItemJSON.read($0.serialized()) }
    }
}
