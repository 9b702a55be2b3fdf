public import JSON

/// A bounded history of a cluster for display: samples, faults and events.
///
/// Times are microseconds since the timeline began. Samples are stored serialized and compressed.
///
/// Faults and events refer to the current members by index. A stored sample keeps the columns of
/// the members of its time, and is converted when the timeline is serialized.
public struct ClusterTimeline: Sendable {
    public enum SourceKind: String, Sendable { case cluster, run, simulation }

    public struct Region: Sendable {
        public var name: String
        /// Where clients reach it; nil in a simulation.
        public var port: UInt16?

        public init(_ name: String, port: UInt16? = nil) {
            self.name = name
            self.port = port
        }
    }

    public struct Node: Sendable {
        public var name: String
        /// The index of the node's region in the timeline.
        public var region: Int
        public var zone: String
        /// The node's host; nil if the cluster runs on one machine.
        public var host: String?

        public init(_ name: String, region: Int, zone: String, host: String? = nil) {
            self.name = name
            self.region = region
            self.zone = zone
            self.host = host
        }

        var json: JSONValue {
            var json: JSONValue = [
                "name": .string(self.name), "region": .integer(self.region),
                "zone": .string(self.zone),
            ]
            if let host = self.host { json["host"] = .string(host) }
            return json
        }
    }

    public let kind: SourceKind
    public let title: String
    /// The wall-clock start time since 1970; nil in virtual time.
    public let beganAtMilliseconds: UInt64?
    private var members: TimelineMembers
    public var regions: [Region] { self.members.regions }
    public var nodes: [Node] { self.members.nodes }
    /// Every ordered pair of regions, in the order of a sample's metrics.
    public var links: [(from: Int, to: Int)] { self.members.links }
    /// The memberships that have ended, oldest first.
    private var formerMemberships: [FormerTimelineMembership] = []
    private let limits: TimelineLimits

    private var samples = TimelineSampleLog()
    public private(set) var faults: [TimelineFault] = []
    public private(set) var events: [TimelineEvent] = []
    /// An experiment's expectations and their current results.
    public var experiment = JSONValue.null
    /// Extra members for some kinds of timeline, such as a simulation's messages.
    public var details: [JSONValue.Member] = []

    public init(
        _ kind: SourceKind,
        title: String,
        beganAtMilliseconds: UInt64?,
        regions: [Region],
        nodes: [Node],
        limits: TimelineLimits = TimelineLimits()
    ) {
        self.kind = kind
        self.title = title
        self.beganAtMilliseconds = beganAtMilliseconds
        self.members = TimelineMembers(regions: regions, nodes: nodes)
        self.limits = limits
    }

    /// The approximate memory that the samples, faults and events take.
    public var memoryBytes: Int {
        var bytes = self.samples.memoryBytes
        for fault in self.faults { bytes += MemoryLayout<TimelineFault>.stride + fault.heapBytes }
        for event in self.events { bytes += MemoryLayout<TimelineEvent>.stride + event.heapBytes }
        for former in self.formerMemberships { bytes += former.memoryBytes }
        return bytes
    }

    // MARK: Recording

    /// Appends the newest sample and returns its serialized form.
    @discardableResult
    public mutating func appendSample(_ sample: TimelineSample) -> [UInt8] {
        precondition(sample.at >= self.end, "samples are in time order")
        let bytes = sample.json.serialized()
        self.samples.append(bytes, at: sample.at)
        let isOver =
            self.samples.count > self.limits.samplesMax
            || self.samples.byteCount > self.limits.bytesMax
        // Drop in batches, to avoid shifting the array on every append.
        if isOver { self.dropOldestSamples(self.samples.count / 8 + 1) }
        return bytes
    }

    private mutating func dropOldestSamples(_ count: Int) {
        self.samples.removeFirst(count)
        let start = self.samples.times.first ?? 0
        self.faults.removeAll { $0.to.map { $0 < start } ?? false }
        self.formerMemberships.removeAll { $0.end.at <= start }
    }

    /// Continues the timeline with other regions and nodes, and marks the change.
    ///
    /// All later samples must have the columns of the new members.
    public mutating func changeMembers(regions: [Region], nodes: [Node], at time: UInt64) {
        let (former, next) = (self.members, TimelineMembers(regions: regions, nodes: nodes))
        let change = TimelineMembershipChange(
            // Its time alone decides to which membership a sample belongs.
            at: max(time, self.end + 1),
            joined: next.names(missingFrom: former),
            left: former.names(missingFrom: next)
        )
        self.formerMemberships.append(.init(former, faults: self.faults, end: change))
        let reindexer = TimelineReindexer(from: former, to: next)
        self.members = next
        self.faults = self.faults.map { reindexer.reindex($0) }
        self.events = self.events.map { reindexer.reindex($0) }
        guard self.formerMemberships.count > self.limits.membershipChangesMax else { return }
        let dropped = self.formerMemberships.removeFirst()
        self.dropOldestSamples(self.samples.times.count { $0 < dropped.end.at })
    }

    public mutating func addEvent(_ event: TimelineEvent) {
        self.events.insertInTimeOrder(event, limit: self.limits.eventsMax)
    }

    /// Adds or updates a fault, and returns whether anything changed.
    @discardableResult
    public mutating func upsertFault(_ fault: TimelineFault) -> Bool {
        if let index = self.faults.lastIndex(where: { $0.id == fault.id }) {
            guard self.faults[index] != fault else { return false }
            self.faults[index] = fault
            return true
        }
        self.faults.append(fault)
        if self.faults.count > self.limits.faultsMax,
            let over = self.faults.firstIndex(where: { $0.to != nil })
        {
            self.faults.remove(at: over)
        }
        return true
    }

    // MARK: Serialization

    /// The time of the newest sample.
    public var end: UInt64 { self.samples.times.last ?? 0 }

    /// Serializes the timeline as JSON, limited to the `last` microseconds.
    public func serialized(last: UInt64 = .max) -> [UInt8] {
        let start = self.end - min(self.end, last)
        var remaining = self.samples.samples(from: start)[...]
        var (samples, changes) = ([[UInt8]](), [[UInt8]]())
        for former in self.formerMemberships where former.end.at > start {
            let recorded = remaining.prefix { $0.at < former.end.at }.map(\.bytes)
            remaining = remaining.dropFirst(recorded.count)
            let reindexer = TimelineReindexer(from: former.members, to: self.members)
            samples += recorded.map(reindexer.reindex(sample:))
            changes.append(Self.serialize(former, samples: recorded))
        }
        samples += remaining.map(\.bytes)
        var out = self.head.serialized()
        out.removeLast()
        Self.appendArray("moments", elements: samples, to: &out)
        if !changes.isEmpty { Self.appendArray("membershipChanges", elements: changes, to: &out) }
        out.append(UInt8(ascii: ","))
        let faults = self.faults.filter { ($0.to ?? .max) >= start }
        let rest: [JSONValue.Member] = [
            .init("faults", .array(faults.map(\.json))),
            .init("events", .array(self.events.filter { $0.at >= start }.map(\.json))),
            .init("experiment", self.experiment),
        ]
        return out + JSONValue.object(rest + self.details).serialized().dropFirst()
    }

    /// Serializes a change with the membership before it, and the samples as they were recorded.
    private static func serialize(_ former: FormerTimelineMembership, samples: [[UInt8]]) -> [UInt8]
    {
        var json = former.end.json
        json["before"] = former.members.json.addingMembers(["faults": former.faultTargets.value])
        var out = json.serialized()
        out.removeLast(2)
        self.appendArray("moments", elements: samples, to: &out)
        return out + "}}".utf8
    }

    /// Appends a member, whose elements are already serialized, to an open JSON object.
    private static func appendArray(_ name: String, elements: [[UInt8]], to out: inout [UInt8]) {
        out += ",\"\(name)\":[".utf8
        for (index, element) in elements.enumerated() {
            if index > 0 { out.append(UInt8(ascii: ",")) }
            out += element
        }
        out.append(UInt8(ascii: "]"))
    }

    private var head: JSONValue {
        let head: JSONValue = [
            "format": 1, "kind": .string(self.kind.rawValue), "title": .string(self.title),
            "beganAtMs": self.beganAtMilliseconds.map { .integer($0) } ?? .null,
            "end": .integer(self.end),
        ]
        return head.addingMembers(self.members.json)
    }
}

/// The retention limits of a timeline; the oldest entries are dropped first.
public struct TimelineLimits: Sendable {
    /// One hour at one sample per second.
    public var samplesMax = 3_600
    /// The size of the samples before compression.
    public var bytesMax = 16 << 20
    public var eventsMax = 1_000
    /// The fault limit; active faults are never dropped.
    public var faultsMax = 200
    /// The limit on membership changes; the samples before a dropped change go with it.
    public var membershipChangesMax = 200

    public init() {}

    /// No limits, for a finite timeline that its source already bounds.
    public static var none: Self {
        var limits = Self()
        (limits.samplesMax, limits.bytesMax) = (.max, .max)
        (limits.eventsMax, limits.faultsMax) = (.max, .max)
        limits.membershipChangesMax = .max
        return limits
    }
}
