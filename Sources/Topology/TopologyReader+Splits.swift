import Primitives

extension TopologyReader {
    /// When partitions split and merge by themselves.
    mutating func splits(_ fields: FileFields) -> SplitLimits {
        var limits = SplitLimits()
        for (key, place, range) in [
            ("split-size", \SplitLimits.bytes, TopologyLimits.splitBytes),
            ("split-read-units", \.readUnits, TopologyLimits.splitUnits),
            ("split-write-units", \.writeUnits, TopologyLimits.splitUnits),
        ] {
            guard let value = self.integer(fields[key], of: key, in: range) else { continue }
            limits[keyPath: place] = UInt64(value)
        }
        for (key, place) in [
            ("split-after", \SplitLimits.splitAfter), ("merge-after", \.mergeAfter),
        ] {
            let time = self.quantity(
                fields[key],
                of: key,
                .duration,
                in: TopologyLimits.splitTimes,
                text: "1s to 8760h",
                Quantity.duration
            )
            if let time { limits[keyPath: place] = time }
        }
        return limits
    }
}
