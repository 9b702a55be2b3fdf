public import JSON

/// What the customers observed while one script was played.
public struct Play: Sendable {
    public struct Call: Sendable {
        public var plan: PlannedCall
        /// The method, the path and the start of the body.
        public var request = ""
        /// Nil without a response.
        public var status: Int?
        /// The JSON of the body, or else the list of its words.
        public var body = JSONValue.null
        public var location: String?
        /// The start of the body, for people.
        public var excerpt = ""
        /// Why the response does not meet the step's `status`, `match` and `save`, if it does not.
        public var problem: String?
        /// Whether the script made the call fail: by a failed write, a kill or a cut.
        public var isHit = false
        public var requests: [RunReport.Finding.Request] = []
        public var outsideCallCount = 0
        /// The wall times of the call and its response, in nanoseconds since 1970.
        public var span: ClosedRange<UInt64>?

        public init(_ plan: PlannedCall) { self.plan = plan }

        public var isAccepted: Bool { self.problem == nil }

        /// Takes a body as JSON, or else as its words, which may then vary one by one.
        public mutating func setBody(_ bytes: [UInt8]) {
            let separators = Set(" \t\r\n<>\"',;".utf8)
            let words = bytes.split(whereSeparator: separators.contains)
            self.body =
                (try? JSONValue(parsing: bytes))
                ?? .array(words.map { .string(String(decoding: $0, as: UTF8.self)) })
        }

        var slot: Outcome.Slot { .call(customer: self.plan.customer, step: self.plan.step) }
        /// The writes that took effect.
        var writes: [RunReport.Finding.Request] {
            self.requests.filter { $0.isWrite && $0.error == nil }
        }
        var hasEffect: Bool { self.outsideCallCount > 0 || !self.writes.isEmpty }
        /// Whether the service did not say what happened, so that the call may have had its effect.
        var isFailure: Bool { self.status ?? 500 >= 500 || self.isHit && !self.isAccepted }
        var isRefusal: Bool { !self.isFailure && self.status ?? 0 >= 400 }
    }

    /// A replicated change that reached another region.
    public struct Delivery: Sendable {
        /// The number of calls that had ended.
        public var position: Int
        /// The index of the call that made the change, or after which background work made it.
        public var call: Int
        public var source, destination: Int
        /// The table and the key.
        public var item: String
        public var timestamp: UInt64
        public var isDelete: Bool
        /// Whether the change was made while only time passed, so that no call made it.
        public var isExpiry = false

        public init(
            position: Int,
            call: Int,
            source: Int,
            destination: Int,
            item: String,
            timestamp: UInt64,
            isDelete: Bool
        ) {
            self.position = position
            self.call = call
            self.source = source
            self.destination = destination
            self.item = item
            self.timestamp = timestamp
            self.isDelete = isDelete
        }
    }

    /// The last version that a play gave an item of a table that replicates asynchronously.
    public struct Item: Sendable {
        public var table: String
        /// The region that wrote it.
        public var source: String
        public var timestamp: UInt64
        /// In DynamoDB JSON; null if the item was deleted.
        public var value: JSONValue

        public init(table: String, source: String, timestamp: UInt64, value: JSONValue) {
            (self.table, self.source) = (table, source)
            (self.timestamp, self.value) = (timestamp, value)
        }
    }

    /// The calls that took effect in one outside service.
    public struct OutsideEffects: Equatable, Sendable {
        public var service: String
        public var count: Int
        /// The number of those that broke the service's rule `once`.
        public var repeated: Int

        public init(service: String, count: Int, repeated: Int) {
            self.service = service
            self.count = count
            self.repeated = repeated
        }
    }

    /// A service that did not survive a play.
    public enum Incident: Equatable, Sendable {
        case crash(copy: String, text: String)
        case hang(copy: String)
    }

    /// Identifies the play, for ``Script/recheckedPlay``.
    public var number = 0
    /// The values of the placeholders, each with a name that is the same in every play.
    public var tokens: [(text: String, name: String)] = []
    /// In the order of their ends.
    public var calls: [Call] = []
    /// The final reads of all customers, for each region.
    public var finals: [[Call]] = []
    /// With ``Script/Wait/drift``, the final reads before the wait.
    public var earlyFinals: [[Call]] = []
    public var outside: [OutsideEffects] = []
    public var deliveries: [Delivery] = []
    /// By their tables and keys.
    public var items: [String: Item] = [:]
    /// Whether a copy has called another region, in this play or an earlier one.
    public var hasCrossedRegions = false
    public var incident: Incident?
    /// Why the race or the failure of the script did not happen, if it did not.
    public var omission: String?
    var script: Script?
    /// The values of the counters before the play.
    var baseline: [Field: Double] = [:]
    /// The normalized responses, which every comparison needs.
    var responses = Outcome()

    public init() {}
}

extension Play {
    var secondDeviceCall: Call? { self.calls.first { $0.plan.customer == Caller.secondDevice } }

    func call(like other: Call) -> Call? {
        self.calls.last { $0.slot == other.slot && $0.plan.isHidden == other.plan.isHidden }
    }

    /// The versions of one item that two regions wrote before either had received the other's.
    var conflicts: [(winner: Delivery, loser: Delivery)] {
        self.deliveries.compactMap { loser in
            self.deliveries.last {
                $0.item == loser.item && $0.position == loser.position
                    && $0.source == loser.destination
                    && $0.destination == loser.source && $0.timestamp > loser.timestamp
            }.map { ($0, loser) }
        }
    }

    /// Whether a text has one of the play's values of placeholders.
    func isNamed(in text: String) -> Bool { self.tokens.contains { text.contains($0.text) } }
}
