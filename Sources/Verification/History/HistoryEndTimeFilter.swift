/// Drops events after a given time, so that the files of a growing history end together.
public struct HistoryEndTimeFilter: Sendable {
    private let time: HistoryTime
    /// The open pages requested after the cutoff, tracked because rows have no times.
    private var latePages: Set<UInt64> = []

    public init(at time: HistoryTime) { self.time = time }

    /// Returns whether to keep the next event of a file.
    ///
    /// A page requested before the cutoff is kept completely.
    public mutating func shouldKeep(_ event: HistoryEvent) -> Bool {
        switch event {
        case .invoke(let invocation): return invocation.time <= self.time
        case .ok(let completion): return completion.time <= self.time
        case .fail(let rejection): return rejection.time <= self.time
        case .info(let info): return info.time <= self.time
        case .responseDropped(let departure), .abandoned(let departure):
            return departure.time <= self.time
        case .apply(let application): return application.time ?? 0 <= self.time
        case .delivery(let delivery): return delivery.time <= self.time
        case .fault(let logEvent), .heal(let logEvent): return logEvent.time ?? 0 <= self.time
        case .pageRequest(let request):
            if request.time > self.time { self.latePages.insert(request.id) }
            return request.time <= self.time
        case .row(let row): return !self.latePages.contains(row.id)
        case .page(let end): return self.latePages.remove(end.id) == nil
        case .table, .disassociate, .replicaDeletion, .regions, .final, .settled, .note: return true
        }
    }
}
