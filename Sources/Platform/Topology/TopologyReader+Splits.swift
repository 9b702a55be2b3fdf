import Primitives

extension TopologyReader {
    /// Reads the thresholds for automatic splits and merges.
    mutating func splits(_ fields: YAMLFields, at scale: CapacityScale) -> SplitLimits {
        var limits = SplitLimits()
        // A partition counts as hot at the load at which it is throttled.
        limits.readUnits = max(1, limits.readUnits * UInt64(scale.millionths) / 1_000_000)
        limits.writeUnits = max(1, limits.writeUnits * UInt64(scale.millionths) / 1_000_000)
        if let bytes = self.size(fields, "split-size", in: TopologyLimits.splitBytes) {
            limits.bytes = bytes
        }
        for (key, path) in [
            ("split-read-units", \SplitLimits.readUnits), ("split-write-units", \.writeUnits),
        ] {
            let units = self.integer(fields[key], of: key, in: TopologyLimits.splitUnits)
            if let units { limits[keyPath: path] = UInt64(units) }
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
