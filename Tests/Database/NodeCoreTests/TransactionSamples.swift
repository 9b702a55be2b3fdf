import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import PartitionStore
import Primitives

/// What nodes say to each other about transactions, in every shape.
enum TransactionSamples {
    static let all: [NodeCore.Message] =
        Self.work.map { .work(call: 1, MessageSamples.group, .transaction($0)) }
        + Self.results.map { .workDone(call: 1, .transaction($0)) }

    private static let id = TransactionID(time: 1 << 60, number: .max)
    private static let timestamp = HybridTimestamp(time: 3, region: RegionID(0))
    private static let use = IdempotencyTokenAndHash(token: [1, 2], fingerprint: .max)
    private static let item = Requests.item("a", value: 1)

    private static let actions: [TransactionActionPlan] = {
        var update = ItemWrite(
            table: "music",
            action: .update(key: Self.item, Array("SET #n = :v".utf8))
        )
        update.options.condition = Array("#n <> :v".utf8)
        update.options.bindings.names = [NameBinding(placeholder: Array("#n".utf8), name: [0x61])]
        update.options.bindings.values = [
            ValueBinding(placeholder: Array(":v".utf8), value: ["a", 1, true])
        ]
        update.options.returnsItemOnConditionFailure = true
        let writes = [
            ItemWrite(table: "music", action: .put(Self.item)), update,
            ItemWrite(table: "m", action: .delete(key: Self.item)),
            ItemWrite(
                table: "m",
                action: .check(key: Self.item),
                condition: Array("attribute_exists(a)".utf8)
            ),
        ]
        let plans = writes.compactMap { try? TransactionActionPlan($0) }
        precondition(plans.count == writes.count, "every sample can be parsed")
        return plans
    }()

    private static let decided = [
        DecidedTransaction(Self.id, isCommitted: true, writes: 7),
        DecidedTransaction(Self.id, isCommitted: false),
    ]

    private static let time = WallTime(nanoseconds: 1 << 60)
    private static let dated =
        [DecidedTransaction(Self.id, isCommitted: true, writes: 7, committedAt: Self.time)]
        + Self.decided.dropFirst()

    private static let work: [TransactionStepRequest] = [
        .prepare(
            PrepareRequest(
                OriginTransactionInfo(Self.id, writes: 100),
                home: MessageSamples.group,
                token: Self.use,
                isOnePhase: true,
                table: TableID(9),
                actions: Self.actions,
                isCounted: true
            )
        ),
        .commit(Self.id, writes: nil, nil),
        .commit(
            Self.id,
            writes: 7,
            TransactionCommitInfo(others: [MessageSamples.group], token: nil, readUnits: [2, 400])
        ),
        .cancel(Self.id), .resolve([Self.id, Self.id]), .deleteRecords([]),
        .applyDecisions(Self.decided),
        .read(keys: [[UInt8](repeating: 7, count: 12)], returnsItems: true),
        .claimToken(Self.use, Self.id), .releaseToken(Self.use, Self.id),
        .recordToken(Self.use, Self.id),
        .commit(Self.id, writes: nil, nil, decidedAt: Self.time), .applyDecisions(Self.dated),
    ]

    private static let response: TransactionActionResult = {
        var response = TransactionActionResult()
        response.reason = CancellationReason(.conditionalCheckFailed, "no", item: Self.item)
        response.reason.version = ItemVersionInfo(
            previousTimestamp: Self.timestamp,
            previousWrite: [1]
        )
        response.rejectsRequest = true
        response.holder = Self.id
        response.cost = WriteCost(units: 3, collectionBytes: 9)
        response.collectionKey = Self.item
        response.readUnits = 4
        response.versionInfo = ItemVersionInfo(timestamp: Self.timestamp, write: [])
        return response
    }()

    private static let record = IdempotencyTokenRecord(
        fingerprint: 7,
        transaction: Self.id,
        readUnits: [2, 2],
        at: RecordCreationTime(NodeClocks(HybridClock(mode: .hybrid, region: RegionID(0))))
    )

    private static let results: [TransactionResult] = [
        .prepared([Self.response, TransactionActionResult()]), .rejected([]), .tooLarge,
        .tokenUsed(Self.record, isRunning: false),
        .committed([nil, Self.timestamp]), .committed([]), .cancelled, .done,
        .resolved(Self.decided), .resolved([]),
        .committed([], at: Self.time), .resolved(Self.dated),
        .oversized,
        .observations([
            nil, TransactionalItemRead(image: [0], version: .timestamped(Self.timestamp)),
            TransactionalItemRead(image: nil, version: .absent(lastRemoval: 8)),
        ]),
        .token(fingerprint: 1),
    ]
}
