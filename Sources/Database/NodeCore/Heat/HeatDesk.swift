import Catalog
import DataModel
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// What a node does so that partitions split and merge when they should: it reports what the
/// ``Gate`` has metered, surveys what is too large, and decides while it leads the catalog.
struct HeatDesk {
    private(set) var surveys = SizeSurveys()
    var policy = SplitPolicy()
    private var hasReported = false

    /// Keys are reported from this part of a limit on: reads spread over all replicas.
    private static let warmDivisor = UInt64(PlacementLimits.replicasMax)

    /// An operator wants to know the middle of a partition that is led here.
    mutating func survey(_ group: PartitionReplica?) {
        guard let group, group.serves else { return }
        self.surveys.want(group.id, bytes: group.partition.sizeBytes)
    }

    mutating func advanceSurvey(_ groups: GroupTable, _ turn: inout Turn) {
        guard let id = self.surveys.current else { return }
        guard let group = groups[partition: id], group.serves else {
            return self.surveys.keep { $0 != id }
        }
        do throws(StoreError) {
            try self.surveys.advance(group.partition, turn.store)
        } catch {
            turn.failure = error
        }
    }

    /// What the catalog's leader is told of the period that has ended; nil when there is nothing
    /// to tell, and was not the last time.
    mutating func report(
        _ period: HeatMeters.Period,
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ limits: SplitLimits,
        _ turn: Turn
    ) -> HeatReport? {
        self.surveys.keep { catalog.map.serves($0) && groups[partition: $0]?.serves == true }
        var entries: [HeatReport.Entry] = []
        for case let group? in groups.partitions where catalog.map.serves(group.id) {
            var entry = HeatReport.Entry(group.id, period.heat(of: group.id))
            if group.leads(turn.peers, now: turn.now) { entry.bytes = group.partition.sizeBytes }
            if let bytes = entry.bytes, bytes > limits.bytes {
                self.surveys.want(group.id, bytes: bytes)
                if case .at(let middle) = self.surveys.middle(of: group.id, bytes: bytes) {
                    entry.middle = middle
                }
            }
            let isHeir = catalog.map.partition(group.id)?.generation ?? 0 > 0
            if isHeir || entry.middle != nil || entry.heat != Heat() { entries.append(entry) }
        }
        let warm = entries.indices
            .filter { limits.isReached(by: entries[$0].heat, divisor: Self.warmDivisor) }
        // Of many each has its turn: some may be such that no split helps.
        let first = warm.isEmpty ? 0 : Int(turn.now.nanoseconds / limits.period) % warm.count
        for place in (warm[first...] + warm[..<first]).prefix(HeatReport.samplesMax) {
            entries[place].keys = period.meters[entries[place].partition]?.sample.keys ?? []
        }
        defer { self.hasReported = !entries.isEmpty }
        return entries.isEmpty && !self.hasReported ? nil : HeatReport(entries)
    }
}
