import JSON

extension Moment {
    /// A function that gets what changes in a table of one region.
    public struct Trigger: Equatable, Sendable {
        public var id: String
        /// The region's place in the film.
        public var region: Int
        public var table: String
        public var function: String
        /// Neither it nor the stream that it reads was switched off.
        public var isEnabled = true
        /// The age of the oldest change that the function has not taken, in microseconds: zero when
        /// it has all, nil while a part of the table is read by nobody that is known.
        public var oldest: UInt64?
        /// Changes that it took within the last second.
        public var taken: UInt64?
        /// Why the function fails, while changes wait for it to work.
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
                "taken": self.taken.map { .integer($0) } ?? .null,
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
            self.taken = json["taken"]?.uint64
            self.error = json["error"]?.string
        }
    }
}
