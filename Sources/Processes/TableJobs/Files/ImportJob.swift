import DataModel
import DynamoAPI
import ImportExportFormats
import JSON

/// Loads a new table with the items of some objects; those that it cannot take are counted.
enum ImportJob {
    private struct Counts {
        var imported = 0
        var refusals = Refusals()

        var processed: Int { self.imported + self.refusals.count }

        func json(_ input: InputObjects) -> JSONValue {
            [
                "ProcessedSizeBytes": .integer(input.processedBytes),
                "ProcessedItemCount": .integer(self.processed),
                "ImportedItemCount": .integer(self.imported),
                "ErrorCount": .integer(self.refusals.count),
            ]
        }
    }

    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let order = context.order["target"] ?? .null
        let target = try TargetTable(order)
        let rules = try target.rules(context)
        let unread = try InputObjects(
            context.request["S3BucketSource"],
            format: self.format(context.request, rules),
            compression: context.request["InputCompressionType"],
            region: target.region,
            context
        )
        var (input, counts) = (unread, Counts())
        try TableLoader.load(order, context) { (loader) throws(JobFailure) in
            // A table that has lost its partitions is filled anew.
            (input, counts) = (unread, Counts())
            for number in input.objects.indices {
                input.open(number)
                while let entry = try input.next() {
                    switch self.checked(entry, rules) {
                    case .success(let (key, item)):
                        try loader.add(key, item)
                        counts.imported += 1
                    case .failure(let error):
                        counts.refusals.add(error.message, at: input.place)
                    }
                    guard counts.processed % 256 == 0 else { continue }
                    context.progress(
                        input.progress.adding([
                            "items": .integer(counts.imported),
                            "errors": .integer(counts.refusals.count), "counts": counts.json(input),
                        ])
                    )
                }
            }
        }
        var result = counts.json(input)
        result["refusals"] = .array(counts.refusals.first)
        guard counts.refusals.count > 0 else { return result }
        return result.adding([
            "FailureCode": "ItemValidationError",
            "FailureMessage": .string(
                "Some of the items failed validation checks and were not imported. Please check "
                    + "CloudWatch error logs for more details."
            ),
        ])
    }

    private static func checked(_ entry: InputObjects.Entry, _ rules: ItemRules)
        -> Result<(key: ItemKey, item: Item), ServiceError>
    {
        switch entry {
        case .refused(let message), .stopped(let message):
            .failure(.validation(message))
        case .put(let record) where record.condition != nil:
            .failure(.validation("An import takes no ConditionExpression"))
        case .put(let record):
            Result { () throws(ServiceError) in (try rules.key(of: record.item), record.item) }
        }
    }

    private static func format(_ request: JSONValue, _ rules: ItemRules) -> InputFormat {
        guard request["InputFormat"] == "CSV" else {
            return request["InputFormat"] == "ION" ? .ion : .json
        }
        let options = request["InputFormatOptions"]?["Csv"]
        return .csv(
            delimiter: options?["Delimiter"]?.string?.utf8.first ?? UInt8(ascii: ","),
            header: options?["HeaderList"]?.array?.map { Array(($0.string ?? "").utf8) },
            keys: rules.keyAttributes
        )
    }
}
