public import Primitives

extension LinkSettings {
    /// The effect of a partition on a link.
    public static let cut = LinkSettings(isCut: true)

    /// Applies a fault to this link: delays add, losses combine as independent events, the lower
    /// bandwidth applies, and any cut cuts the link.
    ///
    /// The result does not depend on the order of faults, except for rounding by one ppm.
    public func applyingFault(_ effect: LinkSettings) -> LinkSettings {
        var settings = self
        settings.latency += effect.latency
        settings.jitter += effect.jitter
        settings.lossPerMillion = Self.combinedLoss(self.lossPerMillion, effect.lossPerMillion)
        if let narrower = effect.bandwidth {
            settings.bandwidth = min(self.bandwidth ?? .max, narrower)
        }
        settings.isCut = self.isCut || effect.isCut
        return settings
    }

    /// `1 - (1 - a)(1 - b)` in millionths, rounded to the nearest.
    private static func combinedLoss(_ first: UInt32, _ second: UInt32) -> UInt32 {
        let million: UInt64 = 1_000_000
        let kept =
            (million - min(million, UInt64(first))) * (million - min(million, UInt64(second)))
        return UInt32(million - (kept + million / 2) / million)
    }
}

/// A directed link, identified by the indexes of its nodes in the topology.
public struct DirectedLink: Hashable, Comparable, Sendable {
    public var source: Int
    public var target: Int

    public init(from source: Int, to target: Int) {
        self.source = source
        self.target = target
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        (lhs.source, lhs.target) < (rhs.source, rhs.target)
    }
}

/// The desired state of every link: the topology plus every active fault.
///
/// Settings are always recomputed from the whole list and never undone incrementally, so healing
/// one of several overlapping faults leaves nothing behind.
public struct LinkFaultPlan: Sendable {
    public let base: [[LinkSettings]]
    private var effects: [(fault: Int, links: [DirectedLink: LinkSettings])] = []

    /// Creates a plan from `base[source][target]`, the settings of every pair of nodes.
    public init(base: [[LinkSettings]]) { self.base = base }

    public var nodeCount: Int { self.base.count }

    public mutating func add(fault: Int, _ links: [DirectedLink: LinkSettings]) {
        self.effects.append((fault, links))
    }

    public mutating func remove(fault: Int) { self.effects.removeAll { $0.fault == fault } }

    public func settings(of link: DirectedLink) -> LinkSettings {
        var settings = self.base[link.source][link.target]
        for effect in self.effects {
            if let worse = effect.links[link] { settings = settings.applyingFault(worse) }
        }
        return settings
    }

    /// The settings of every link into a node, by source; the node itself is left out.
    public func inboundLinks(to target: Int) -> [(source: Int, settings: LinkSettings)] {
        (0..<self.nodeCount).filter { $0 != target }.map { source in
            (source, self.settings(of: DirectedLink(from: source, to: target)))
        }
    }

    /// The nodes to which a node may not send.
    public func blockedDestinations(from source: Int) -> [Int] {
        (0..<self.nodeCount).filter { target in
            target != source && self.settings(of: DirectedLink(from: source, to: target)).isCut
        }
    }

    /// Whether the link between two nodes is cut in either direction.
    public func isCut(between one: Int, and other: Int) -> Bool {
        self.settings(of: DirectedLink(from: one, to: other)).isCut
            || self.settings(of: DirectedLink(from: other, to: one)).isCut
    }

    public func nodes(touchedBy fault: Int) -> Set<Int> {
        let links = self.effects.filter { $0.fault == fault }.flatMap(\.links.keys)
        return Set(links.flatMap { [$0.source, $0.target] })
    }

    public var faults: [Int] { self.effects.map(\.fault) }

}
