/// Manual on/off switches per region, like Application Recovery Controller's routing controls.
///
/// A safety rule requires at least one to stay on.
public struct RoutingControls: Equatable, Sendable {
    public enum UpdateError: Error, Equatable, Sendable {
        case unknownRegion(String)
        /// The change would violate the safety rule.
        case noneWouldBeOn
    }

    /// The regions that are off, in the order in which they were switched off.
    public private(set) var off: [String]

    public init(off: [String] = []) { self.off = off }

    public func isOn(_ region: String) -> Bool { !self.off.contains(region) }

    /// Sets several controls atomically; the safety rule applies only to the final state.
    public mutating func setStates(
        _ states: [(region: String, isOn: Bool)],
        among regions: [String],
        overridesRule: Bool
    ) throws(UpdateError) {
        var off = self.off.filter(regions.contains)
        for (region, isOn) in states {
            guard regions.contains(region) else { throw .unknownRegion(region) }
            off.removeAll { $0 == region }
            if !isOn { off.append(region) }
        }
        guard overridesRule || !regions.allSatisfy(off.contains) else { throw .noneWouldBeOn }
        self.off = off
    }
}
