public import Primitives

extension Topology {
    /// How far `LatestRestorableDateTime` is behind the present.
    ///
    /// A cluster that omits AWS's replication lag, or its delays inside a region, omits this too.
    public var restoreLag: Nanoseconds {
        let isInstant = self.tables.isImmediate || self.replication == ReplicationDelay.none
        return isInstant ? 0 : self.tables.time.scaledDuration(of: .restoreLag)
    }

    /// Returns the same cluster in immediate mode, or unchanged if `isRequested` is false.
    public func withoutControlPlaneDelay(if isRequested: Bool) -> Topology {
        guard isRequested else { return self }
        var topology = self
        topology.tables.isImmediate = true
        topology.tables.controlPlaneDelay = 0
        return topology
    }

    /// The lines that describe `immediate` and `any-region` to the user, if these are on.
    public var modeLines: [String] {
        let immediate = [
            "immediate mode: table changes respond when complete; reads see their region's writes;",
            "                one partition per new table; no control-plane delay",
        ]
        let anyRegion = ["\(self.region(self.defaultRegion).name) serves all other region names"]
        return (self.tables.isImmediate ? immediate : []) + (self.servesAnyRegion ? anyRegion : [])
    }
}

extension TopologyReader {
    /// Applies the keys `immediate` and `any-region`, after the table settings have been read.
    mutating func readCompatibilityFlags(_ fields: YAMLFields, into topology: inout Topology) {
        topology.servesAnyRegion = self.readBoolean(fields, key: "any-region")
        topology = topology.withoutControlPlaneDelay(if: self.readBoolean(fields, key: "immediate"))
    }
}
