import DataModel
import DynamoAPI
import ImportExportFormats
import JSON
import Primitives

/// Puts the items of some objects into a table that is in use.
///
/// Writes go in rounds. One ends before the next begins, and has no key twice, so that of two
/// records with one key the later stays, and what was done is a beginning of the input.
struct BulkJob {
    private static let roundItemsMax = RequestWaves.widthMax * BulkWriter.batchItemsMax
    private static let roundUnitsMax = 2_048

    private let context: JobContext
    private let table: String
    private let rules: ItemRules
    /// `MaxWriteRequestUnits`, a second.
    private let rate: Int
    private var input: InputObjects
    private var writer: BulkWriter
    private var reports: BulkReports

    private var round: [BulkWriter.Write] = []
    private var roundKeys: Set<ItemKey> = []
    private var roundUnits = 0
    private var nextRoundAt = Instant.zero
    /// Of each object that was opened.
    private var processed: [(status: BulkLayout.Status, records: Int)] = []
    private var processedCount = 0
    private var refusals = Refusals()

    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        Cancellation.listen()
        var job = try BulkJob(context)
        var failure: JobFailure?
        do throws(JobFailure) {
            for number in job.input.objects.indices { try job.put(object: number) }
        } catch {
            failure = error
        }
        if failure == nil, job.input.processedBytes < job.input.totalBytes {
            failure = JobFailure(
                "ValidationException",
                "Some of the items failed validation checks and were not ingested"
            )
        }
        do throws(JobFailure) {
            try job.reports.finish(job.input, processed: job.processed)
        } catch {
            failure =
                failure ?? JobFailure(error.code, "Manifest is not available. " + error.message)
        }
        return job.result(failure)
    }

    private init(_ context: JobContext) throws(JobFailure) {
        let target = try TargetTable(context.order["target"] ?? .null)
        let source = context.request["InputS3Configuration"]
        self.context = context
        self.table = target.known.name
        self.rules = try target.rules(context)
        self.rate = max(1_024, context.request["MaxWriteRequestUnits"]?.int ?? .max)
        self.input = try InputObjects(
            source,
            format: source?["InputFormat"] == "ION" ? .ion : .json,
            compression: source?["InputCompressionType"],
            region: target.region,
            context
        )
        self.writer = BulkWriter(target, schema: self.rules.schema, context)
        self.reports = try BulkReports(region: target.region, context)
    }

    private mutating func put(object number: Int) throws(JobFailure) {
        try self.awaitTurn()
        self.input.open(number)
        self.processed.append((.unknown, 0))
        var status = BulkLayout.Status.whole
        while let entry = try self.input.next() {
            switch entry {
            case .put(let record):
                try self.add(record)
            case .refused(let message):
                self.refuse(message, at: self.input.place, item: nil)
            case .stopped(let message):
                self.refuse(message, at: self.input.place, item: nil)
                status = .partial
            }
            guard
                self.input.recordCount % Self.roundItemsMax == 0
                    || self.roundUnits >= min(Self.roundUnitsMax, self.rate / 10)
            else { continue }
            try self.endRound()
            self.processed[number] = (.partial, self.input.recordCount)
            try self.awaitTurn()
            self.processed[number] = (.unknown, 0)
        }
        try self.endRound()
        self.processed[number] = (status, self.input.recordCount)
    }

    private mutating func add(_ record: PutRecord) throws(JobFailure) {
        let key: ItemKey
        do throws(ServiceError) {
            key = try self.rules.key(of: record.item)
        } catch {
            let item = record.item.isTooLarge ? nil : record.item
            return self.refuse(error.message, at: self.input.place, item: item)
        }
        if self.roundKeys.contains(key) { try self.flush() }
        self.roundKeys.insert(key)
        self.round.append(.init(record: record, key: key, place: self.input.place))
        self.roundUnits += (record.item.size + 1_023) / 1_024
    }

    private mutating func refuse(_ message: String, at place: RecordPlace, item: Item?) {
        self.processedCount += 1
        self.refusals.add(message, at: place)
        self.reports.add(.errors, message, at: place, new: item)
    }

    private mutating func flush() throws(JobFailure) {
        defer {
            for (write, outcome) in self.writer.outcomes { self.enter(outcome, of: write) }
            self.writer.outcomes = []
            self.round.removeAll(keepingCapacity: true)
            self.roundKeys.removeAll(keepingCapacity: true)
        }
        try self.writer.perform(self.round)
    }

    private mutating func enter(_ outcome: BulkWriter.Outcome, of write: BulkWriter.Write) {
        switch outcome {
        case .written:
            self.processedCount += 1
        case .refused(let message):
            self.refuse(message, at: write.place, item: nil)
        case .conditionFailed(let old):
            self.processedCount += 1
            let message = "The conditional request failed"
            self.reports.add(
                .conditions,
                message,
                at: write.place,
                new: write.record.item,
                old: old
            )
        }
    }

    private mutating func endRound() throws(JobFailure) {
        self.nextRoundAt = self.nextRoundAt + .seconds(UInt64(self.roundUnits)) / UInt64(self.rate)
        self.roundUnits = 0
        try self.flush()
        self.context.progress(
            self.input.progress.adding([
                "items": .integer(self.processedCount), "errors": .integer(self.refusals.count),
                "counts": self.counts,
            ])
        )
    }

    /// Time that was lost is not made up for.
    private mutating func awaitTurn() throws(JobFailure) {
        let now = self.context.now
        self.nextRoundAt = max(self.nextRoundAt, now)
        try Cancellation.check(for: self.nextRoundAt.since(now))
    }

    private var counts: JSONValue {
        [
            "ProcessedItemCount": .integer(self.processedCount),
            "FailedItemCount": .integer(self.refusals.count),
            "ProcessedInputBytes": .integer(self.input.processedBytes),
            "TotalInputBytes": .integer(self.input.totalBytes),
            "BulkOperationUsage": self.writer.usage.json(table: self.table),
        ]
    }

    private func result(_ failure: JobFailure?) -> JSONValue {
        var result = self.counts
        result["BulkOperationStatus"] =
            if let failure {
                failure.code == Cancellation.failure.code ? "CANCELLED" : "FAILED"
            } else {
                self.refusals.count == 0 ? "COMPLETED" : "COMPLETED_WITH_ERRORS"
            }
        result["FailureCode"] = failure.map { .string($0.code) }
        result["FailureMessage"] = failure.map { .string($0.message) }
        result["refusals"] = .array(self.refusals.first)
        return result
    }
}
