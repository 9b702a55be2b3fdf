import CommandKit
public import JSON

/// Replication lag of the whole cluster, merged from what its nodes measured.
public struct LagReport: Equatable, Sendable {
    /// One table's way from one region to another.
    public struct Route: Hashable, Comparable, Sendable {
        public var table: String
        public var source: String
        public var destination: String

        public init(table: String, source: String, destination: String) {
            self.table = table
            self.source = source
            self.destination = destination
        }

        fileprivate init?(json: JSONValue) {
            guard let table = json["table"]?.string, let source = json["source"]?.string,
                let destination = json["destination"]?.string
            else { return nil }
            self.init(table: table, source: source, destination: destination)
        }

        public static func < (lhs: Self, rhs: Self) -> Bool {
            (lhs.table, lhs.source, lhs.destination) < (rhs.table, rhs.source, rhs.destination)
        }
    }

    /// What arrived within a sliding window; microseconds.
    public struct Window: Equatable, Sendable {
        public var seconds: Int
        public var count: UInt64 = 0
        public var max: UInt64 = 0
        public var histogram = LagHistogram()
        /// The part that passed before the changes were sent.
        public var untilSent = LagHistogram()

        /// Bounded by the exact maximum, which a bucket's middle may exceed; nil when nothing
        /// arrived.
        public func quantile(perMille: UInt64) -> UInt64? {
            self.bounded(self.histogram.quantile(perMille: perMille))
        }

        var untilSentMedian: UInt64? { self.bounded(self.untilSent.quantile(perMille: 500)) }

        private func bounded(_ nanoseconds: UInt64?) -> UInt64? {
            nanoseconds.map { min($0 / 1_000, self.max) }
        }
    }

    public private(set) var windows: [Route: [Window]] = [:]
    public private(set) var backlogs: [Route: Backlog]
    /// Regions that cannot say what arrived, or what is still to be sent.
    private let silent: Set<String>
    /// By region: what its nodes measured until then may be missing, since one ended or is silent.
    public var blindUntil: [String: UInt64] = [:]
    /// Of an index: partitions of its table that nobody has spoken for.
    private var unled: [Route: Int] = [:]

    public init(backlogs: [Route: Backlog] = [:], silent: Set<String> = []) {
        self.backlogs = backlogs
        self.silent = silent
    }

    public var routes: [Route] { Set(self.windows.keys).union(self.backlogs.keys).sorted() }

    /// Adds what one node applied: counts add up, maxima take the greater.
    public mutating func addArrivals(_ json: JSONValue) {
        for entry in json.list("inbound") {
            guard let route = Route(json: entry), let seconds = entry["window"]?.int else {
                continue
            }
            var windows = self.windows[route] ?? []
            let index = windows.firstIndex { $0.seconds == seconds } ?? windows.count
            if index == windows.count { windows.append(Window(seconds: seconds)) }
            windows[index].count += entry["count"]?.uint64 ?? 0
            windows[index].max = max(windows[index].max, entry["maxUs"]?.uint64 ?? 0)
            windows[index].histogram.merge(LagHistogram(json: entry["histogram"] ?? .null))
            windows[index].untilSent.merge(LagHistogram(json: entry["untilSent"] ?? .null))
            self.windows[route] = windows.sorted { $0.seconds < $1.seconds }
        }
    }

    /// Adds what one node has not sent yet, as it counts it itself.
    public mutating func addBacklogs(_ json: JSONValue) {
        for entry in json.list("outbound") {
            guard let route = Route(json: entry) else { continue }
            let backlog = Backlog(
                changes: Measured("backlogChanges", of: entry),
                bytes: Measured("backlogBytes", of: entry),
                age: Measured("watermarkAgeUs", of: entry)
            )
            self.backlogs[route] = self.backlogs[route].map { $0 + backlog } ?? backlog
            if let all = entry["partitions"]?.int, let led = entry["led"]?.int {
                self.unled[route, default: all] -= led
            }
        }
    }

    private func backlog(of route: Route) -> Backlog? {
        guard let backlog = self.backlogs[route] else { return nil }
        return self.unled[route] ?? 0 > 0 ? backlog + .unknown(heardAt: nil) : backlog
    }

    /// A route without arrivals speaks for the longest window.
    private static let longestSeconds = 60

    /// Whether all that arrived within a window is counted.
    private func isWhole(_ window: Window, _ route: Route, now: UInt64) -> Bool {
        let seconds = UInt64(window.seconds > 0 ? window.seconds : Self.longestSeconds)
        return self.blindUntil[route.destination].map { $0 + seconds * 1_000_000_000 < now } ?? true
    }

    /// One entry a route and window; a route without arrivals has one with a count of zero.
    public func json(now: UInt64) -> [JSONValue] {
        var entries: [JSONValue] = []
        for route in self.routes {
            let isHeard = !self.silent.contains(route.destination)
            // What is no longer linked has nothing to come.
            let isOver = isHeard && !self.silent.contains(route.source)
            let backlog = self.backlog(of: route) ?? (isOver ? .none : .unknown(heardAt: nil))
            let figure = { (value: UInt64?) -> JSONValue in value.map { .integer($0) } ?? .null }
            for window in self.windows[route] ?? [Window(seconds: 0)] {
                let members: [JSONValue.Member] = [
                    .init("table", .string(route.table)), .init("source", .string(route.source)),
                    .init("destination", .string(route.destination)),
                    .init("window", .integer(window.seconds)),
                    .init("count", figure(isHeard ? window.count : nil)),
                    .init("isWhole", .bool(isHeard && self.isWhole(window, route, now: now))),
                    .init("p50Us", figure(window.quantile(perMille: 500))),
                    .init("p90Us", figure(window.quantile(perMille: 900))),
                    .init("p99Us", figure(window.quantile(perMille: 990))),
                    .init("maxUs", figure(window.count > 0 ? window.max : nil)),
                    .init("untilSentP50Us", figure(window.untilSentMedian)),
                ]
                entries.append(.object(members + backlog.members(now: now)))
            }
        }
        return entries
    }
}
