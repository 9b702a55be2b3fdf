import Primitives

/// Shares the bandwidth between two regions among their node pairs, as `SharedBandwidth` does.
extension SimulatedCluster {
    /// Reserves a path's link for a frame, and returns when its transmission starts.
    @inline(never)
    func reserveBandwidth(bytes: Int, on path: NetworkPath, earliest: Instant) -> Instant {
        let regions = self.regionOfNode
        let (source, target) = (regions[Int(path.sender.index)], regions[Int(path.receiver.index)])
        guard let rate = path.link.settings.bandwidth, rate > 0, source != target else {
            return earliest
        }
        var start = earliest
        for from in regions.indices where regions[from] == source {
            for to in regions.indices where regions[to] == target {
                let other = self.paths[self.pathIndex(from: from, to: to)]
                if other.link.settings.bandwidth == rate { start = max(start, other.reservedUntil) }
            }
        }
        path.reservedUntil = start + Nanoseconds.seconds(UInt64(bytes)) / rate
        return start
    }
}

extension Scenario {
    /// Encodes frames if a fault limits bandwidth, because only encoded frames have a size.
    public mutating func encodeFramesIfBandwidthIsLimited() {
        for case .link(_, _, let link) in self.faults.map(\.fault) where link.bandwidth != nil {
            self.plan.transport = .bytes
        }
    }
}
