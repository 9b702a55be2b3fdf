import JSON

extension TimelineSample {
    /// A function that receives a table's changes in one region.
    public struct TriggerState: Equatable, Sendable {
        public var id: String
        /// The region's index in the timeline.
        public var region: Int
        public var table: String
        public var function: String
        /// Whether both the trigger and its stream are enabled.
        public var isEnabled = true
        /// The age of the oldest unprocessed change, in microseconds.
        ///
        /// It is zero when caught up, and nil while a partition has no known reader.
        public var oldest: UInt64?
        /// The number of changes processed in the last second.
        public var processed: UInt64?
        /// The function's error, while changes are waiting for it.
        public var error: String?

        public init(_ id: String, region: Int, table: String, function: String) {
            self.id = id
            self.region = region
            self.table = table
            self.function = function
        }

        /// `orders → mailer`.
        public var name: String { "\(self.table) → \(self.function)" }

        var json: JSONValue {
            [
                "id": .string(self.id), "region": .integer(self.region),
                "table": .string(self.table), "function": .string(self.function),
                "enabled": .bool(self.isEnabled),
                "oldest": self.oldest.map { .integer($0) } ?? .null,
                "taken": self.processed.map { .integer($0) } ?? .null,
                "error": self.error.map { .string($0) } ?? .null,
            ]
        }

        init?(_ json: JSONValue, regions: Int) {
            guard let id = json["id"]?.string, let region = json["region"]?.int,
                (0..<regions).contains(region)
            else { return nil }
            self.init(
                id,
                region: region,
                table: json["table"]?.string ?? "",
                function: json["function"]?.string ?? ""
            )
            self.isEnabled = json["enabled"]?.bool ?? true
            self.oldest = json["oldest"]?.uint64
            self.processed = json["taken"]?.uint64
            self.error = json["error"]?.string
        }
    }
}
