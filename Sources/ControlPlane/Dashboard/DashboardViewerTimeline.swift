public import JSON

/// A viewer's copy of a timeline, loaded once and then updated from the event stream.
public struct DashboardViewerTimeline: Sendable {
    public var title = ""
    /// The wall-clock start time since 1970; nil in virtual time.
    public var beganAtMilliseconds: UInt64?
    public var regions: [ClusterTimeline.Region] = []
    public var nodes: [ClusterTimeline.Node] = []
    public var links: [(from: Int, to: Int)] = []
    /// One sample per second within ``span``, oldest first.
    public var samples: [TimelineSample] = []
    public var faults: [TimelineFault] = []
    /// The events, oldest first.
    public var events: [TimelineEvent] = []
    /// The times at which nodes or regions joined or left, oldest first.
    public var membershipChanges: [TimelineMembershipChange] = []
    /// The retention period in microseconds.
    public var span: UInt64 = 600_000_000

    private static let eventsMax = 500

    public init() {}

    /// The hosts, in the order of a sample's clocks; empty on one machine.
    public var hosts: [String] {
        var seen: Set<String> = []
        return self.nodes.compactMap(\.host).filter { seen.insert($0).inserted }
    }

    /// Parses a complete timeline; nil if it is malformed.
    public init?(_ json: JSONValue) {
        guard json["format"]?.int == 1, let regions = json["regions"]?.array else { return nil }
        self.title = json["title"]?.string ?? ""
        self.beganAtMilliseconds = json["beganAtMs"]?.uint64
        self.regions = regions.map {
            ClusterTimeline.Region(
                $0["name"]?.string ?? "",
                port: $0["port"]?.int.map(UInt16.init(clamping:))
            )
        }
        self.nodes = (json["nodes"]?.array ?? []).map {
            ClusterTimeline.Node(
                $0["name"]?.string ?? "",
                region: $0["region"]?.int ?? 0,
                zone: $0["zone"]?.string ?? "",
                host: $0["host"]?.string
            )
        }
        self.links = (json["ways"]?.array ?? []).compactMap { link in
            guard let ends = link.array?.compactMap(\.int), ends.count == 2 else { return nil }
            return (ends[0], ends[1])
        }
        // Samples refer to regions by index, so validate the indexes.
        let isSound =
            self.links.allSatisfy { regions.indices ~= $0.from && regions.indices ~= $0.to }
            && self.nodes.allSatisfy { regions.indices ~= $0.region }
        guard isSound else { return nil }
        for sample in json["moments"]?.array ?? [] { self.add(sample: sample) }
        for fault in json["faults"]?.array ?? [] { self.upsert(fault: fault) }
        for event in json["events"]?.array ?? [] { self.add(event: event) }
        self.membershipChanges = json.arrayMember("membershipChanges").compactMap { .init($0) }
    }

    /// Applies a server-sent event; returns false if it is unknown or malformed.
    @discardableResult
    public mutating func apply(event name: String, data json: JSONValue) -> Bool {
        switch name {
        case "film":
            guard let timeline = DashboardViewerTimeline(json) else { return false }
            self = timeline
            return true
        case "moment": return self.add(sample: json)
        case "event": return self.add(event: json)
        case "fault": return self.upsert(fault: json)
        default: return false
        }
    }

    public var last: TimelineSample? { self.samples.last }

    @discardableResult
    private mutating func add(sample json: JSONValue) -> Bool {
        guard
            let sample = TimelineSample(
                json,
                regions: self.regions.count,
                nodes: self.nodes.count,
                links: self.links.count
            ), sample.at >= self.last?.at ?? 0
        else { return false }
        // The newest sample of a second covers that entire second.
        if let last, last.at / 1_000_000 == sample.at / 1_000_000 { self.samples.removeLast() }
        self.samples.append(sample)
        // Drop in batches, to avoid shifting the array on every append.
        if let first = self.samples.first, sample.at - first.at > self.span + self.span / 8 {
            self.samples.removeAll { sample.at - $0.at > self.span }
            self.faults.removeAll {
                $0.to.map { sample.at - min($0, sample.at) > self.span } ?? false
            }
        }
        return true
    }

    @discardableResult
    private mutating func add(event json: JSONValue) -> Bool {
        guard let event = TimelineEvent(json) else { return false }
        self.events.insertInTimeOrder(event, limit: Self.eventsMax)
        return true
    }

    @discardableResult
    private mutating func upsert(fault json: JSONValue) -> Bool {
        guard let fault = TimelineFault(json) else { return false }
        if let index = self.faults.lastIndex(where: { $0.id == fault.id }) {
            self.faults[index] = fault
        } else {
            self.faults.append(fault)
        }
        return true
    }
}
