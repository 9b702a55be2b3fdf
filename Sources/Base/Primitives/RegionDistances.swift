/// The configured one-way latencies between regions, without jitter and faults.
///
/// They only choose among correct behaviors, so a wrong value never affects safety.
public struct RegionDistances: Equatable, Sendable {
    /// The latencies, by the ranks of the source and the destination.
    private let latencies: [[Nanoseconds]]

    public init(_ latencies: [[Nanoseconds]] = []) { self.latencies = latencies }

    /// Returns zero for a region that this node has not been configured with.
    public func latency(from source: RegionID, to target: RegionID) -> Nanoseconds {
        let (source, target) = (Int(source.rank), Int(target.rank))
        guard source != target, max(source, target) < self.latencies.count else { return 0 }
        return self.latencies[source][target]
    }

    /// Sorts regions by their total round trip to the others; equal ones keep their order.
    ///
    /// Of three regions, the first is the one between the two shortest links. It is therefore the
    /// nearest neighbor of both others.
    public func sortedByCentrality(_ regions: [RegionID]) -> [RegionID] {
        let totals = regions.map { region in
            regions.reduce(0) {
                $0 + self.latency(from: region, to: $1) + self.latency(from: $1, to: region)
            }
        }
        return regions.indices.sorted { (totals[$0], $0) < (totals[$1], $1) }.map { regions[$0] }
    }
}
