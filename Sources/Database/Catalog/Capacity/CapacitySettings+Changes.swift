import DynamoAPI
import Primitives

/// The capacity that an UpdateTable requests for a table or one index.
struct CapacityChange {
    var throughput: ProvisionedThroughput?
    /// The on-demand limits; -1 removes a limit.
    var onDemand: OnDemandThroughput?
    var warm: WarmThroughput?

}

extension UpdateTableRequest {
    /// Returns the change requested for `index`, or for the table if `index` is nil.
    func capacityChange(of index: String?) -> CapacityChange {
        guard let index else {
            return .init(throughput: self.throughput, onDemand: self.onDemand, warm: self.warm)
        }
        for case .update(index, let throughput, let onDemand, let warm) in self.indexUpdates {
            return CapacityChange(throughput: throughput, onDemand: onDemand, warm: warm)
        }
        return CapacityChange()
    }
}

extension CapacitySettings {
    /// Applies a capacity change and billing mode in a region whose capacity was `before`.
    ///
    /// A change of read capacity applies to all replicas and clears their overrides.
    mutating func applyChange(
        _ requested: CapacityChange,
        mode: BillingMode,
        after before: EffectiveCapacity
    ) {
        if mode != before.mode {
            self.throughput = .none
            self.onDemand = nil
            self.state.overrides = []
        }
        if let throughput = requested.throughput {
            self.throughput.writeUnits = throughput.writeUnits
            if throughput.readUnits != before.provisioned.readUnits {
                self.throughput.readUnits = throughput.readUnits
                self.state.overrides = []
            }
        }
        guard let bounds = requested.onDemand else { return }
        var maxima = self.onDemand ?? OnDemandThroughput()
        if let bound = bounds.writeUnitsMax { maxima.writeUnitsMax = bound < 0 ? nil : bound }
        if let bound = bounds.readUnitsMax, bound != before.maxima.readUnitsMax ?? -1 {
            maxima.readUnitsMax = bound < 0 ? nil : bound
            self.state.overrides = []
        }
        self.onDemand = maxima == OnDemandThroughput() ? nil : maxima
    }

    /// Keeps warm throughput at or above `before`, because it never decreases.
    mutating func preserveWarmThroughput(
        _ before: WarmThroughput,
        mode: BillingMode,
        in region: RegionID
    ) {
        let warm = self.desiredCapacity(mode, in: region).warm
        if warm.raised(toAtLeast: before) != warm { self.warm = warm.raised(toAtLeast: before) }
    }

    /// The read override of one replica.
    ///
    /// An empty override is kept if it records past decreases.
    subscript(override region: RegionID) -> ReadCapacityOverride {
        get {
            self.state.overrides.first { $0.region == region }
                ?? ReadCapacityOverride(region: region)
        }
        set {
            self.state.overrides.removeAll { $0.region == region }
            if newValue != ReadCapacityOverride(region: region) {
                self.state.overrides.append(newValue)
            }
            self.state.overrides.sort { $0.region < $1.region }
        }
    }
}

extension WarmThroughput {
    /// Returns the throughput raised to the requested units, and rejects a decrease.
    func validatedIncrease(
        to wanted: WarmThroughput,
        of place: String
    ) throws(ServiceError) -> WarmThroughput {
        for (name, units, present) in [
            ("ReadUnitsPerSecond", wanted.readUnits, self.readUnits),
            ("WriteUnitsPerSecond", wanted.writeUnits, self.writeUnits),
        ] where units > 0 && units < present {
            throw .invalidParameter(
                "Requested \(name) for WarmThroughput for \(place) is lower than current "
                    + "WarmThroughput, decreasing WarmThroughput is not supported"
            )
        }
        return self.raised(toAtLeast: wanted)
    }
}
