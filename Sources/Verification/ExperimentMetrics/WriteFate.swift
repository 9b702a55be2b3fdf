import Checkers
public import History

/// What became of an acknowledged write that did not simply arrive.
public struct WriteFate: Equatable, Sendable {
    public enum Fate: Equatable, Sendable {
        /// It was under way when a fault took its region, and reached another after so long; nil
        /// for never.
        case late(to: String, after: HistoryTime?)
        /// Another region's version took its place, or that of a write built upon it.
        ///
        /// `by` is nil if the winning write has no name.
        case overwritten(by: String?, of: String)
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
    /// The values that the write and the winning write sent; nil if the history lacks them.
    public var value: String?
    public var winningValue: String?
    /// The time that decides the phase of a lost write.
    public var lostAt: HistoryTime?
}

extension Measures {
    /// Writes that were lost, then those that were late, in the order of acknowledgement.
    ///
    /// Only the first `detailedMax` lost writes get their values, which takes a search each.
    public func fates(detailedMax: Int = .max) -> [WriteFate] {
        let lost = self.lost.enumerated().map { index, write in
            let fate: WriteFate.Fate =
                write.winner.map { winner in
                    let name = winner.write.name.map { self.names.display($0) }
                    return .overwritten(by: name, of: self.names.display(region: winner.region))
                } ?? .vanished
            var result = self.fate(write.key, write.write, write.region, write.acknowledgedAt, fate)
            if index < detailedMax {
                (result.value, result.winningValue) = self.values(of: write)
                result.lostAt = self.lossTime(of: write)
            }
            return result
        }
        let abandoned = self.leftBehind.compactMap { operation -> WriteFate? in
            let fate = WriteFate.Fate.abandoned(for: self.findings.move?.table ?? "")
            guard let write = operation.write else { return nil }
            let time = operation.returnedAt
            var result = self.fate(operation.key, write, operation.region, time, fate)
            (result.value, result.lostAt) = (self.value(of: operation), time)
            return result
        }
        return lost + abandoned + self.lateWrites()
    }

    private func values(of write: LostWrite) -> (lost: String?, winning: String?) {
        let writes = self.file.operations[Int(write.key.number)].map(self.file.operation)
            .filter(\.kind.isWrite)
        let own = writes.first { $0.write == write.write && $0.returnedAt == write.acknowledgedAt }
        guard let winner = write.winner else { return (own.flatMap(self.value), nil) }
        let candidates = writes.filter { operation in
            guard operation.region == winner.region, operation.invokedAt <= winner.time ?? .max
            else { return false }
            if let name = winner.write.name { return operation.write == name }
            // A version without a name comes from a delete, or from an unacknowledged write.
            return winner.write == .nothing
                ? operation.kind == .delete
                : operation.outcome == .open || operation.isUnacknowledged
        }
        let values = Set(candidates.map(self.value))
        return (own.flatMap(self.value), values.count == 1 ? values.first ?? nil : nil)
    }

    private func value(of operation: Operation) -> String? {
        if operation.kind == .delete { return "(deleted)" }
        return self.requests[operation.id]?.value.map { self.names.display($0) }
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
