import ControlAPI

/// The faults that reach an application's services: their part of the ``FaultPlan``.
public struct ApplicationFaults: Sendable {
    /// The faults that name one copy, such as `api@us-east-1`.
    var copies: [(fault: Int, copy: String, effect: ProcessFaultEffect)] = []
    /// The outages of whole regions, by name.
    var outages: [(fault: Int, region: String, outage: Outage)] = []
    /// The partitions that only services meet.
    var cuts: [(fault: Int, pair: RegionPair)] = []

    var faults: [Int] {
        self.copies.map(\.fault) + self.outages.map(\.fault) + self.cuts.map(\.fault)
    }

    mutating func remove(fault: Int) {
        self.copies.removeAll { $0.fault == fault }
        self.outages.removeAll { $0.fault == fault }
        self.cuts.removeAll { $0.fault == fault }
    }

    /// Returns a fault that keeps a copy from starting again: a freeze, or its region's outage.
    public func faultPreventingRestart(of copy: String) -> Int? {
        self.copies.first { $0.copy == copy && $0.effect == .stopped }?.fault
            ?? self.outages.first {
                copy.hasSuffix("@" + $0.region) && [.dead, .silent].contains($0.outage.shape)
            }?.fault
    }
}
