import Checkers
public import History

/// Figures of how regions follow each other.
extension Measures {
    private static let isOpen = "writes were still unreplicated when the recording ended"
    private static let isAlone =
        "no write went to a global table; add replicas with UpdateTable"
    private static let isUnused = "no write was replicated between those regions"

    /// Those that the subject means, and that something took.
    private func routes(_ subject: Subject) -> [Route] {
        self.arrivals.routes.filter { self.isMeant($0, by: subject) }
    }

    private func isMeant(_ route: Route, by subject: Subject) -> Bool {
        let (from, to) = (self.names.regions[Int(route.from)], self.names.regions[Int(route.to)])
        return subject.region ?? from == from && subject.destination ?? to == to
    }

    private func lackOfRoutes(_ routes: [Route]) -> Reading? {
        if let lack = self.lackOfWrites { return .unknown(lack) }
        guard routes.isEmpty else { return nil }
        return .unknown(self.arrivals.routes.isEmpty ? Self.isAlone : Self.isUnused)
    }

    /// The worst route's percentile.
    func lag(_ subject: Subject) -> Reading {
        let routes = self.routes(subject)
        if let lack = self.lackOfRoutes(routes) { return lack }
        let waits = routes.compactMap { route in
            let spans = self.arrivals[route].filter { $0.arrived >= self.span.from }
                .map { (length: min($0.arrived, self.span.until) - $0.left, isOver: $0.isThere) }
            return Self.percentile(subject.percentile, of: spans)
        }
        guard let worst = waits.map(\.length).max() else { return .unknown(Self.isUnused) }
        // A route that is still behind may yet become the worst.
        return waits.allSatisfy(\.isOver) ? .known(worst) : .atLeast(worst, Self.isOpen)
    }

    /// The slowest way of a bad write to another region.
    func spread() -> Reading {
        let journeys = self.arrivals.routes.flatMap { self.arrivals[$0] }.filter { journey in
            let write = self.file.operation(journey.row).write
            return write.map { self.names.display($0).hasPrefix(Findings.badWrite) } ?? false
        }
        guard let longest = journeys.map({ min($0.arrived, self.span.until) - $0.left }).max()
        else { return .unknown("no corrupt write was made to a global table") }
        return journeys.allSatisfy(\.isThere) ? .known(longest) : .atLeast(longest, Self.isOpen)
    }

    /// When writes of a table, or of any, arrived in another region, and how long they had taken;
    /// in the order of arrival.
    public func latencies(from: String, to: String, table: String?)
        -> [(at: HistoryTime, took: HistoryTime)]
    {
        let journeys = self.routes(Subject(.lag, region: from, destination: to))
            .flatMap { self.arrivals[$0] }
        let name = table.map { Array($0.utf8) }
        return journeys.filter { journey in
            let key = self.file.operation(journey.row).key
            return journey.isThere && (name == nil || name == self.names.tableBytes(of: key))
        }
        .map { (at: $0.arrived, took: $0.arrived - $0.left) }.sorted { $0.at < $1.at }
    }

    /// How far the worst route was behind when a fault took its region, by time or by number.
    func late(_ subject: Subject, counting counts: (Journey) -> Bool = { _ in true }) -> Reading {
        let routes = self.routes(subject)
        if let lack = self.lackOfRoutes(routes) { return lack }
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        var worst: UInt64 = 0
        for route in routes {
            var follower = Follower(self.arrivals[route].filter(counts))
            for moment in self.departures(of: route.from) {
                let (age, count) = follower.behind(at: moment)
                worst = max(worst, subject.unit == .time ? age : UInt64(count))
            }
        }
        // Until they arrive nobody can tell them from writes of a table that is long gone.
        let isStranded = self.arrivals.stranded.contains { self.isMeant($0, by: subject) }
        return self.healedAt == nil && isStranded ? .atLeast(worst, Self.isOpen) : .known(worst)
    }

    /// When faults took a region away: those that name it whole, or all faults where none names
    /// any.
    func departures(of region: RegionRank) -> [HistoryTime] {
        let named = self.outages.map(self.regions(in:))
        let areAllWithout = named.allSatisfy(\.isEmpty)
        return zip(self.outages, named).filter { areAllWithout || $1.contains(region) }
            .map(\.0.from).sorted()
    }

    func converged() -> Reading {
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        if let region = self.observation.lostRegions.first {
            return .unknown("\(region) never came back")
        }
        guard let healedAt = self.healedAt else { return .unknown("a fault is still active") }
        if let lack = self.lackOfRoutes(self.arrivals.routes) { return lack }
        var last = healedAt
        for route in self.arrivals.routes {
            for journey in self.arrivals[route] where journey.left <= healedAt {
                guard journey.isThere else {
                    return .atLeast(self.span.until - min(healedAt, self.span.until), Self.isOpen)
                }
                last = max(last, journey.arrived)
            }
        }
        return .known(last - healedAt)
    }

    /// The longest time that a region had some writes of a transaction and not all.
    func fracture() -> Reading {
        let routes = self.arrivals.routes
        if let lack = self.lackOfRoutes(routes) { return lack }
        var longest: HistoryTime?
        var isOver = true
        for route in routes {
            var arrivals: [UInt32: Span] = [:]
            for journey in self.arrivals[route] where journey.left >= self.span.from {
                let number = self.file.operation(journey.row).transaction
                guard number != .max else { continue }
                let known = arrivals[number] ?? Span(journey.arrived, journey.arrived)
                let span = Span(min(known.from, journey.arrived), max(known.until, journey.arrived))
                arrivals[number] = span
            }
            for span in arrivals.values where span.from != .max {
                let length = min(span.until, self.span.until) - min(span.from, self.span.until)
                longest = max(longest ?? 0, length)
                isOver = isOver && span.until != .max
            }
        }
        guard let longest else { return .unknown("no transaction was made") }
        return isOver ? .known(longest) : .atLeast(longest, Self.isOpen)
    }
}

/// How far one region is behind another, asked at moments that only grow.
struct Follower {
    private let journeys: [Journey]
    private let arrivals: [HistoryTime]
    private var oldest = 0
    private var leftCount = 0
    private var arrivedCount = 0

    /// - Parameter journeys: in the order of acknowledgement.
    init(_ journeys: [Journey]) {
        self.journeys = journeys
        self.arrivals = journeys.map(\.arrived).sorted()
    }

    /// The age of the oldest write that has not arrived, and how many have not.
    mutating func behind(at moment: HistoryTime) -> (age: HistoryTime, count: Int) {
        while self.oldest < self.journeys.endIndex, self.journeys[self.oldest].arrived <= moment {
            self.oldest += 1
        }
        while self.leftCount < self.journeys.count,
            self.journeys[self.leftCount].left <= moment
        { self.leftCount += 1 }
        while self.arrivedCount < self.arrivals.count, self.arrivals[self.arrivedCount] <= moment {
            self.arrivedCount += 1
        }
        guard self.oldest < self.journeys.endIndex, self.journeys[self.oldest].left <= moment else {
            return (0, 0)
        }
        return (moment - self.journeys[self.oldest].left, self.leftCount - self.arrivedCount)
    }
}
