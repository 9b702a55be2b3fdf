import DynamoAPI
public import Primitives

/// The most recent trigger invocations on this node, for operators.
public struct TriggerInvocationLog: Sendable {
    public struct Entry: Sendable {
        public var trigger: ResourceID
        public var table: String
        public var function: String
        public var began: Instant
        public var ended: Instant
        public var changes: Int
        /// The error, or nil if the function processed the changes.
        public var error: String?
    }

    private static let entriesMax = 256

    public private(set) var entries: [Entry] = []

    mutating func append(_ entry: Entry) {
        if self.entries.count == Self.entriesMax {
            self.entries.removeFirst(Self.entriesMax / 4)
        }
        self.entries.append(entry)
    }
}
