import ClusterReports
import ControlAPI

/// Reports each split and merge exactly once.
struct RepartitionEventDetector {
    /// By region: the children in its last report, and the earliest end time that still counts.
    private var known: [String: (children: [[UInt64]], since: UInt64)] = [:]

    /// Describes the new operations in a report; a region's first report only sets the baseline.
    mutating func newEvents(in repartitions: [NodeAPI.RepartitionStatus], of region: String)
        -> [String]
    {
        func endTime(_ repartition: NodeAPI.RepartitionStatus) -> UInt64 {
            repartition.endedAtNs ?? 0
        }
        let children = repartitions.map(\.heirs)
        let since = max(self.known[region]?.since ?? 0, repartitions.first.map(endTime) ?? 0)
        guard let known = self.known.updateValue((children, since), forKey: region) else {
            return []
        }
        // After a table is deleted, older operations of other tables reappear in the list.
        return repartitions.drop { endTime($0) < known.since }
            .filter { !known.children.contains($0.heirs) }
            .map {
                let name = PartitionView.qualifiedName($0.table ?? "", index: $0.index ?? nil)
                return "\(name) in \(region): \(PartitionView.describeRepartition($0))"
            }
    }
}
