import DynamoAPI
import Primitives

/// What an UpdateTable asks of the capacity of a table, or of one index.
struct CapacityChange {
    var throughput: ProvisionedThroughput?
    /// A bound of -1 is taken away.
    var onDemand: OnDemandThroughput?
    var warm: WarmThroughput?

}

extension UpdateTableRequest {
    /// What it asks of the index of this name, and without one of the table.
    func change(of index: String?) -> CapacityChange {
        guard let index else {
            return .init(throughput: self.throughput, onDemand: self.onDemand, warm: self.warm)
        }
        for case .update(index, let throughput, let onDemand, let warm) in self.indexUpdates {
            return CapacityChange(throughput: throughput, onDemand: onDemand, warm: warm)
        }
        return CapacityChange()
    }
}

extension Provision {
    /// Takes a mode and what is asked for in a region that had `before`.
    ///
    /// Reads that change do so in all replicas, whatever was overridden there.
    mutating func take(_ asked: CapacityChange, _ mode: BillingMode, after before: CapacityInForce)
    {
        if mode != before.mode {
            self.throughput = .none
            self.onDemand = nil
            self.state.overrides = []
        }
        if let throughput = asked.throughput {
            self.throughput.writeUnits = throughput.writeUnits
            if throughput.readUnits != before.provisioned.readUnits {
                self.throughput.readUnits = throughput.readUnits
                self.state.overrides = []
            }
        }
        guard let bounds = asked.onDemand else { return }
        var maxima = self.onDemand ?? OnDemandThroughput()
        if let bound = bounds.writeUnitsMax { maxima.writeUnitsMax = bound < 0 ? nil : bound }
        if let bound = bounds.readUnitsMax, bound != before.maxima.readUnitsMax ?? -1 {
            maxima.readUnitsMax = bound < 0 ? nil : bound
            self.state.overrides = []
        }
        self.onDemand = maxima == OnDemandThroughput() ? nil : maxima
    }

    /// Warm throughput never falls: what was once at hand stays so.
    mutating func keepWarm(_ before: WarmThroughput, _ mode: BillingMode, in region: RegionID) {
        let warm = self.wanted(mode, in: region).warm
        if warm.atLeast(before) != warm { self.warm = warm.atLeast(before) }
    }

    /// What one replica has of its own; an override that says nothing is kept for its decreases.
    subscript(override region: RegionID) -> ReadOverride {
        get { self.state.overrides.first { $0.region == region } ?? ReadOverride(region: region) }
        set {
            self.state.overrides.removeAll { $0.region == region }
            if newValue != ReadOverride(region: region) { self.state.overrides.append(newValue) }
            self.state.overrides.sort { $0.region < $1.region }
        }
    }
}

extension WarmThroughput {
    /// The throughput that was asked for, which may not be less; what was not asked for stays.
    func raised(
        to wanted: WarmThroughput,
        of place: String
    ) throws(ServiceError) -> WarmThroughput {
        for (name, units, present) in [
            ("ReadUnitsPerSecond", wanted.readUnits, self.readUnits),
            ("WriteUnitsPerSecond", wanted.writeUnits, self.writeUnits),
        ] where units > 0 && units < present {
            throw .invalid(
                "Requested \(name) for WarmThroughput for \(place) is lower than current "
                    + "WarmThroughput, decreasing WarmThroughput is not supported"
            )
        }
        return self.atLeast(wanted)
    }
}
