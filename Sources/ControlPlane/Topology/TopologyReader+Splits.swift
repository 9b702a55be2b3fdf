import Primitives

extension TopologyReader {
    /// Reads the thresholds for automatic splits and merges.
    mutating func readSplitLimits(_ fields: YAMLFields, scale: CapacityScaleFactor)
        -> PartitionSplitLimits
    {
        var limits = PartitionSplitLimits()
        // A partition counts as hot at the load at which it is throttled.
        limits.readUnits = max(1, limits.readUnits * UInt64(scale.millionths) / 1_000_000)
        limits.writeUnits = max(1, limits.writeUnits * UInt64(scale.millionths) / 1_000_000)
        if let bytes = self.readSize(fields, key: "split-size", in: TopologyLimits.splitBytes) {
            limits.bytes = bytes
        }
        for (key, path) in [
            ("split-read-units", \PartitionSplitLimits.readUnits),
            ("split-write-units", \.writeUnits),
        ] {
            let units = self.readInteger(fields[key], of: key, in: TopologyLimits.splitUnits)
            if let units { limits[keyPath: path] = UInt64(units) }
        }
        let (times, text) = (TopologyLimits.splitTimes, "1s to 8760h")
        if let time = self.readDuration(fields, key: "split-after", in: times, rangeText: text) {
            limits.splitAfter = time
        }
        if let time = self.readDuration(fields, key: "merge-after", in: times, rangeText: text) {
            limits.mergeAfter = time
        }
        return limits
    }
}
