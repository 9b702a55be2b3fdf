/// Switches by hand, one for each region, as the routing controls of Application Recovery
/// Controller are.
///
/// There is one safety rule: at least one stays on.
public struct RoutingControls: Equatable, Sendable {
    public enum Refusal: Error, Equatable, Sendable {
        case unknownRegion(String)
        /// The safety rule forbids it.
        case noneWouldBeOn
    }

    /// In the order in which they were switched off; all others are on.
    public private(set) var off: [String]

    public init(off: [String] = []) { self.off = off }

    public func isOn(_ region: String) -> Bool { !self.off.contains(region) }

    /// Sets all or none; the rule judges only how they stand in the end.
    public mutating func set(
        _ states: [(region: String, isOn: Bool)],
        among regions: [String],
        overridesRule: Bool
    ) throws(Refusal) {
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
