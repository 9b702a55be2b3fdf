import Checkers
public import History

/// What became of an acknowledged write that did not simply arrive.
public struct WriteFate: Equatable, Sendable {
    public enum Fate: Equatable, Sendable {
        /// It was under way when a fault took its region, and reached another after so long; nil
        /// for never.
        case late(to: String, after: HistoryTime?)
        /// Another region's version took its place, or that of a write built upon it.
        case overwritten(by: String, of: String)
        /// It is nowhere, and nothing took its place.
        case vanished
        /// Clients went on with another table, which does not have it.
        case abandoned(for: String)

        public var word: String {
            switch self {
            case .late: "late"
            case .overwritten: "overwritten"
            case .vanished: "vanished"
            case .abandoned: "abandoned"
            }
        }
    }

    public var table: String
    public var key: String
    public var write: String
    public var region: String
    public var acknowledgedAt: HistoryTime
    public var fate: Fate
}

extension Measures {
    /// Writes that were lost, then those that were late, in the order of acknowledgement.
    public func fates() -> [WriteFate] {
        let lost = self.lost.map { write in
            let fate: WriteFate.Fate =
                write.winner.map { winner in
                    let name = winner.write.name.map { self.names.display($0) } ?? "a write"
                    return .overwritten(by: name, of: self.names.display(region: winner.region))
                } ?? .vanished
            return self.fate(write.key, write.write, write.region, write.acknowledgedAt, fate)
        }
        let abandoned = self.leftBehind.compactMap { operation in
            let fate = WriteFate.Fate.abandoned(for: self.findings.move?.table ?? "")
            return operation.write.map {
                self.fate(operation.key, $0, operation.region, operation.returnedAt, fate)
            }
        }
        return lost + abandoned + self.lateWrites()
    }

    /// Each once, with the region that it reached last.
    private func lateWrites() -> [WriteFate] {
        var slowest: [UInt32: (journey: Journey, route: Route)] = [:]
        for route in self.arrivals.routes {
            let moments = self.departures(of: route.from)
            for journey in self.arrivals[route]
            where moments.contains(where: { journey.left <= $0 && journey.arrived > $0 })
                && journey.arrived > slowest[journey.row]?.journey.arrived ?? 0
            {
                slowest[journey.row] = (journey, route)
            }
        }
        let ordered = slowest.values.sorted {
            ($0.journey.left, $0.journey.row) < ($1.journey.left, $1.journey.row)
        }
        return ordered.compactMap { journey, route in
            let operation = self.file.operation(journey.row)
            let fate = WriteFate.Fate.late(
                to: self.names.display(region: route.to),
                after: journey.isThere ? journey.arrived - journey.left : nil
            )
            return operation.write.map {
                self.fate(operation.key, $0, route.from, journey.left, fate)
            }
        }
    }

    private func fate(
        _ key: KeyName,
        _ write: WriteName,
        _ region: RegionRank,
        _ time: HistoryTime,
        _ fate: WriteFate.Fate
    ) -> WriteFate {
        WriteFate(
            table: self.names.display(tableOf: key),
            key: self.names.display(key: key),
            write: self.names.display(write),
            region: self.names.display(region: region),
            acknowledgedAt: time,
            fate: fate
        )
    }
}
