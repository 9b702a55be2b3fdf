public import JSON

/// What happened to a cluster, as views show it: moments, faults and events, all bounded.
///
/// Times are microseconds since the film's beginning. Moments are kept as the bytes that views get:
/// an hour of ten regions is some megabytes.
public struct Film: Sendable {
    public enum Kind: String, Sendable { case cluster, run, simulation }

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
        /// Its region's place among the film's regions.
        public var region: Int
        public var zone: String
        /// Nil on one machine.
        public var host: String?

        public init(_ name: String, region: Int, zone: String, host: String? = nil) {
            self.name = name
            self.region = region
            self.zone = zone
            self.host = host
        }

        fileprivate var json: JSONValue {
            var json: JSONValue = [
                "name": .string(self.name), "region": .integer(self.region),
                "zone": .string(self.zone),
            ]
            if let host = self.host { json["host"] = .string(host) }
            return json
        }
    }

    public let kind: Kind
    public let title: String
    /// On the clock of people, since 1970; nil where time is virtual.
    public let beganAtMilliseconds: UInt64?
    public let regions: [Region]
    public let nodes: [Node]
    /// Every ordered pair of regions, in the order of a moment's figures.
    public let ways: [(from: Int, to: Int)]
    private let limits: FilmLimits

    private var moments: [(at: UInt64, bytes: [UInt8])] = []
    public private(set) var momentBytes = 0
    public private(set) var faults: [FaultBand] = []
    public private(set) var events: [FilmEvent] = []
    /// What an experiment expects, and how that stands.
    public var experiment = JSONValue.null
    /// What only some kinds of film have, such as a simulation's messages.
    public var details: [JSONValue.Member] = []

    public init(
        _ kind: Kind,
        title: String,
        beganAtMilliseconds: UInt64?,
        regions: [Region],
        nodes: [Node],
        limits: FilmLimits = FilmLimits()
    ) {
        self.kind = kind
        self.title = title
        self.beganAtMilliseconds = beganAtMilliseconds
        self.regions = regions
        self.nodes = nodes
        self.limits = limits
        self.ways = regions.indices.flatMap { from in
            regions.indices.filter { $0 != from }.map { (from, $0) }
        }
    }

    // MARK: Filming

    /// Adds what is newer than all before, and gives the bytes that views get.
    @discardableResult
    public mutating func append(_ moment: Moment) -> [UInt8] {
        precondition(moment.at >= self.moments.last?.at ?? 0, "moments come in their order")
        let bytes = moment.json.serialized()
        self.moments.append((moment.at, bytes))
        self.momentBytes += bytes.count
        let isOver =
            self.moments.count > self.limits.momentsMax || self.momentBytes > self.limits.bytesMax
        // In one go, so that what stays is not moved each time.
        if isOver { self.forget(self.moments.count / 8 + 1) }
        return bytes
    }

    private mutating func forget(_ count: Int) {
        for moment in self.moments.prefix(count) { self.momentBytes -= moment.bytes.count }
        self.moments.removeFirst(count)
        let start = self.moments.first?.at ?? 0
        self.faults.removeAll { $0.to.map { $0 < start } ?? false }
    }

    public mutating func add(_ event: FilmEvent) {
        self.events.add(event, most: self.limits.eventsMax)
    }

    /// Adds a fault, or replaces what was said of it before; whether that is news.
    @discardableResult
    public mutating func put(_ fault: FaultBand) -> Bool {
        if let place = self.faults.lastIndex(where: { $0.id == fault.id }) {
            guard self.faults[place] != fault else { return false }
            self.faults[place] = fault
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

    // MARK: Showing

    /// When the newest moment was.
    public var end: UInt64 { self.moments.last?.at ?? 0 }

    /// The film as JSON, or only what touches its last so many microseconds.
    public func bytes(last: UInt64 = .max) -> [UInt8] {
        let start = self.end - min(self.end, last)
        let first = self.moments.firstIndex { $0.at >= start } ?? self.moments.endIndex
        var out = self.head.serialized()
        out.removeLast()
        out += #","moments":["#.utf8
        for (index, moment) in self.moments[first...].enumerated() {
            if index > 0 { out.append(UInt8(ascii: ",")) }
            out += moment.bytes
        }
        out += "],".utf8
        let faults = self.faults.filter { ($0.to ?? .max) >= start }
        let rest: [JSONValue.Member] = [
            .init("faults", .array(faults.map(\.json))),
            .init("events", .array(self.events.filter { $0.at >= start }.map(\.json))),
            .init("experiment", self.experiment),
        ]
        return out + JSONValue.object(rest + self.details).serialized().dropFirst()
    }

    private var head: JSONValue {
        [
            "format": 1, "kind": .string(self.kind.rawValue), "title": .string(self.title),
            "beganAtMs": self.beganAtMilliseconds.map { .integer($0) } ?? .null,
            "end": .integer(self.end),
            "regions": .array(
                self.regions.map {
                    ["name": .string($0.name), "port": $0.port.map { .integer($0) } ?? .null]
                }
            ),
            "nodes": .array(self.nodes.map(\.json)),
            "ways": .array(self.ways.map { .array([.integer($0.from), .integer($0.to)]) }),
        ]
    }
}

/// How much of a film is kept; the oldest goes first.
public struct FilmLimits: Sendable {
    /// An hour of seconds.
    public var momentsMax = 3_600
    public var bytesMax = 16 << 20
    public var eventsMax = 1_000
    /// Those in force are kept in any case.
    public var faultsMax = 200

    public init() {}

    /// For a film that ends, and has its bounds from where it comes.
    public static var none: Self {
        var limits = Self()
        (limits.momentsMax, limits.bytesMax) = (.max, .max)
        (limits.eventsMax, limits.faultsMax) = (.max, .max)
        return limits
    }
}
