import Checkers
import History

/// The times at which a region lacked a version that another region had acknowledged.
struct PendingVersions {
    private enum Scope: Hashable {
        case item(InternedKey)
        case partition(table: UInt32, String)
        case table(UInt32)
    }

    private struct Place: Hashable {
        let scope: Scope
        let region: RegionRank
    }

    private let names: HistoryStringTable
    private let times: [Place: IntervalSet]

    /// Indexes the writes that `isIncluded` selects by their source and their time in flight.
    init(
        _ run: RunMeasurements,
        where isIncluded: (ReplicationRoute, HistoryInterval) -> Bool = { _, _ in true }
    ) {
        let hasPages = run.history.evidence.pageCount > 0
        var spans: [Place: [HistoryInterval]] = [:]
        for (route, traces) in run.arrivals.traces {
            for trace in traces {
                let span = HistoryInterval(trace.acknowledged, trace.visible)
                let key = run.history.operationAtRow(trace.row).key
                guard isIncluded(route, span) else { continue }
                var scopes = [Scope.item(key)]
                if hasPages {
                    let table = run.names.tableNumber(of: key)
                    let partition = run.names.displayName(key: key).prefix { $0 != "|" }
                    scopes += [.table(table), .partition(table: table, String(partition))]
                }
                for scope in scopes {
                    spans[Place(scope: scope, region: route.to), default: []].append(span)
                }
            }
        }
        self.names = run.names
        self.times = spans.mapValues(IntervalSet.init)
    }

    func lacks(_ key: InternedKey, in region: RegionRank, at time: HistoryTime) -> Bool {
        self.lacks(.item(key), in: region, at: time)
    }

    /// Whether a request may have missed a version; for an index or a scan, any of the table.
    func mayAffect(_ request: ClientAttempt) -> Bool {
        let table = request.work.tables.first ?? .max
        let scope: Scope =
            switch request.target {
            case .item(let key): .item(key)
            case .partition(let prefix?) where request.index == nil:
                .partition(table: table, self.names.displayName(prefix))
            case .partition, .call, nil: .table(table)
            }
        return self.lacks(scope, in: request.region, at: request.start)
    }

    private func lacks(_ scope: Scope, in region: RegionRank, at time: HistoryTime) -> Bool {
        self.times[Place(scope: scope, region: region)]?.overlaps(HistoryInterval(time, time + 1))
            == true
    }
}

extension ClientAttempt {
    /// The secondary index that the request read.
    var index: InternedString? { self.work.details?.value.index }
}
