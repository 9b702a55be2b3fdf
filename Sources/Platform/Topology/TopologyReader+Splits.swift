import Primitives

extension TopologyReader {
    /// When partitions split and merge by themselves.
    mutating func splits(_ fields: FileFields, at scale: CapacityScale) -> SplitLimits {
        var limits = SplitLimits()
        // A partition is hot where it is throttled.
        limits.readUnits = max(1, limits.readUnits * UInt64(scale.millionths) / 1_000_000)
        limits.writeUnits = max(1, limits.writeUnits * UInt64(scale.millionths) / 1_000_000)
        if let bytes = self.size(fields, "split-size", in: TopologyLimits.splitBytes) {
            limits.bytes = bytes
        }
        for (key, place) in [
            ("split-read-units", \SplitLimits.readUnits), ("split-write-units", \.writeUnits),
        ] {
            let units = self.integer(fields[key], of: key, in: TopologyLimits.splitUnits)
            if let units { limits[keyPath: place] = UInt64(units) }
        }
        let (times, text) = (TopologyLimits.splitTimes, "1s to 8760h")
        if let time = self.duration(fields, "split-after", in: times, text) {
            limits.splitAfter = time
        }
        if let time = self.duration(fields, "merge-after", in: times, text) {
            limits.mergeAfter = time
        }
        return limits
    }
}
