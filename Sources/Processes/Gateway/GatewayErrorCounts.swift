import ControlAPI
import RequestFaults

/// Counts the errors that the gateway itself returned, by table and operation.
///
/// No node counts them, and in an outage they are all that clients get. The counts only grow, until
/// they restart under a later `epoch`.
struct GatewayErrorCounts {
    private struct CounterKey: Hashable {
        var region: String
        var table: String
        var operation: String
        /// The name that nodes use for the same counter.
        var counterName: String
    }

    private static let rowsMax = 4_096
    /// How long counts are kept after the last error, in nanoseconds; ample for the supervisor to
    /// collect them.
    private static let retention: UInt64 = 60_000_000_000
    /// The largest body that is parsed for table names.
    private static let bodyBytesMax = 512 << 10
    private static let operations: Set = [
        "GetItem", "PutItem", "UpdateItem", "DeleteItem", "Query", "Scan", "BatchGetItem",
        "BatchWriteItem", "TransactGetItems", "TransactWriteItems", "SearchVectors",
    ]

    private var counts: [CounterKey: UInt64] = [:]
    private var epoch: UInt64 = 0
    private var countedAt: UInt64 = 0

    mutating func recordError(
        _ error: InjectedErrorResponse,
        for request: (bytes: [UInt8], target: Range<Int>, body: Range<Int>),
        in region: String,
        now: UInt64
    ) {
        let isThrottle = RequestSummary.isThrottlingError(error.name)
        let operation = RequestNameParser.operationName(inTarget: request.bytes[request.target])
        guard isThrottle || error.status >= 500, Self.operations.contains(operation),
            request.body.count <= Self.bodyBytesMax
        else { return }
        if self.counts.isEmpty || self.counts.count >= Self.rowsMax {
            (self.counts, self.epoch) = ([:], now)
        }
        self.countedAt = now
        let counterName = isThrottle ? "throttled" : "systemErrors"
        for table in RequestNameParser.tableNames(
            of: operation,
            in: request.bytes,
            body: request.body
        ) {
            let row = CounterKey(
                region: region,
                table: table,
                operation: operation,
                counterName: counterName
            )
            self.counts[row, default: 0] += 1
        }
    }

    /// Old counts are reported one last time and dropped, so that an outage has no lasting cost.
    mutating func makeUsageReport(now: UInt64) -> GatewayAPI.ErrorCountReport {
        var usage = GatewayAPI.ErrorCountReport()
        usage.epoch = self.epoch
        usage.errors = self.counts.map { row, count in
            .init {
                ($0.region, $0.table, $0.operation) = (row.region, row.table, row.operation)
                ($0.ending, $0.count) = (row.counterName, count)
            }
        }
        if now > self.countedAt + Self.retention { self.counts = [:] }
        return usage
    }
}
