public import JSON

/// A film as its viewers have it: read once, and kept up by what a live one sends.
public struct FilmCopy: Sendable {
    public var title = ""
    /// On the clock of people, since 1970; nil where time is virtual.
    public var beganAtMilliseconds: UInt64?
    public var regions: [Film.Region] = []
    public var nodes: [Film.Node] = []
    public var ways: [(from: Int, to: Int)] = []
    /// Ascending, one a second, and not older than ``span``.
    public var moments: [Moment] = []
    public var faults: [FaultBand] = []
    /// Ascending.
    public var events: [FilmEvent] = []
    /// Microseconds that are kept.
    public var span: UInt64 = 600_000_000

    private static let eventsMax = 500

    public init() {}

    /// In the order of a moment's clocks; none on one machine.
    public var hosts: [String] {
        var seen: Set<String> = []
        return self.nodes.compactMap(\.host).filter { seen.insert($0).inserted }
    }

    /// Reads the whole film; nil when this is none.
    public init?(_ json: JSONValue) {
        guard json["format"]?.int == 1, let regions = json["regions"]?.array else { return nil }
        self.title = json["title"]?.string ?? ""
        self.beganAtMilliseconds = json["beganAtMs"]?.uint64
        self.regions = regions.map {
            Film.Region($0["name"]?.string ?? "", port: $0["port"]?.int.map(UInt16.init(clamping:)))
        }
        self.nodes = (json["nodes"]?.array ?? []).map {
            Film.Node(
                $0["name"]?.string ?? "",
                region: $0["region"]?.int ?? 0,
                zone: $0["zone"]?.string ?? "",
                host: $0["host"]?.string
            )
        }
        self.ways = (json["ways"]?.array ?? []).compactMap { way in
            guard let ends = way.array?.compactMap(\.int), ends.count == 2 else { return nil }
            return (ends[0], ends[1])
        }
        // What follows speaks of these by their places.
        let isSound =
            self.ways.allSatisfy { regions.indices ~= $0.from && regions.indices ~= $0.to }
            && self.nodes.allSatisfy { regions.indices ~= $0.region }
        guard isSound else { return nil }
        for moment in json["moments"]?.array ?? [] { self.add(moment: moment) }
        for fault in json["faults"]?.array ?? [] { self.put(fault: fault) }
        for event in json["events"]?.array ?? [] { self.add(event: event) }
    }

    /// Takes in what a live film sent under a name; false when that is not understood.
    @discardableResult
    public mutating func take(_ name: String, _ json: JSONValue) -> Bool {
        switch name {
        case "film":
            guard let whole = FilmCopy(json) else { return false }
            self = whole
            return true
        case "moment": return self.add(moment: json)
        case "event": return self.add(event: json)
        case "fault": return self.put(fault: json)
        default: return false
        }
    }

    public var last: Moment? { self.moments.last }

    @discardableResult
    private mutating func add(moment json: JSONValue) -> Bool {
        guard
            let moment = Moment(
                json,
                regions: self.regions.count,
                nodes: self.nodes.count,
                ways: self.ways.count
            ), moment.at >= self.last?.at ?? 0
        else { return false }
        // Of each second the newest tells of all of it.
        if let last, last.at / 1_000_000 == moment.at / 1_000_000 { self.moments.removeLast() }
        self.moments.append(moment)
        // In one go, so that what stays is not moved each time.
        if let first = self.moments.first, moment.at - first.at > self.span + self.span / 8 {
            self.moments.removeAll { moment.at - $0.at > self.span }
            self.faults.removeAll {
                $0.to.map { moment.at - min($0, moment.at) > self.span } ?? false
            }
        }
        return true
    }

    @discardableResult
    private mutating func add(event json: JSONValue) -> Bool {
        guard let event = FilmEvent(json) else { return false }
        self.events.add(event, most: Self.eventsMax)
        return true
    }

    @discardableResult
    private mutating func put(fault json: JSONValue) -> Bool {
        guard let fault = FaultBand(json) else { return false }
        if let place = self.faults.lastIndex(where: { $0.id == fault.id }) {
            self.faults[place] = fault
        } else {
            self.faults.append(fault)
        }
        return true
    }
}
