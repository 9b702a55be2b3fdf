import Checkers
import History

/// A write that its region applied, but that matches no recorded request.
///
/// The gateway does not record some PartiQL statements, or requests to a node's own port. Their
/// writes still took effect, so they count as work and toward the RPO.
struct UnrecordedWrite: Sendable {
    var key: InternedKey
    var region: RegionRank
    var time: HistoryTime
    /// When another region had this version or a later one; `.max` if none has.
    var replicatedAt: HistoryTime

    /// Omits deletes, which TTL may have made, and items that had a write with an unknown outcome.
    static func findAll(in history: HistoryIndex, during span: HistoryInterval) -> [UnrecordedWrite]
    {
        let recorded = Set(
            history.evidence.operations.filter { $0.kind.isWrite }.compactMap { $0.timestamp }
        )
        let versions = history.evidence.applied.filter {
            $0.region == $0.timestamp.region && !$0.isDelete && !recorded.contains($0.timestamp)
        }
        return versions.grouped { $0.key }.flatMap { versions -> [UnrecordedWrite] in
            let key = Int(versions[0].key.number)
            let writes = AcknowledgedWrites(key, history)
            guard writes.unmatched.isEmpty,
                !history.operations[key].map(history.operationAtRow).contains(where: {
                    $0.kind.isWrite && $0.outcome == .open
                })
            else { return [] }
            var seen = Set(writes.known.map(\.timestamp))
            let records = history.applied[key].map(history.replicaApplyRecord)
            return versions.grouped { $0.region }.flatMap { own in
                var copies = records.filter {
                    $0.region != own[0].region && $0.timestamp.region != $0.region
                }[...]
                return own.sorted { $0.time ?? 0 < $1.time ?? 0 }.compactMap {
                    version -> UnrecordedWrite? in
                    guard seen.insert(version.timestamp).inserted, let time = version.time,
                        span.from <= time, time <= span.until
                    else { return nil }
                    copies = copies.drop { $0.timestamp < version.timestamp }
                    let copied = history.isInMRSCTable(key: key) ? time : copies.first?.time ?? .max
                    return UnrecordedWrite(
                        key: version.key,
                        region: version.region,
                        time: time,
                        replicatedAt: max(time, copied)
                    )
                }
            }
        }
    }

    func asAttempt(_ names: HistoryStringTable) -> ClientAttempt {
        var attempt = ClientAttempt(
            start: self.time,
            end: self.time,
            region: self.region,
            kind: .updateItem,
            outcome: .served
        )
        attempt.work.details = Shared(.init(tables: [names.tableNumber(of: self.key)]))
        attempt.target = .item(self.key)
        return attempt
    }
}
