public import Primitives
public import YAML

/// The value of the key `capacity`.
public enum CapacitySetting: Hashable, Sendable {
    /// Units are counted, and no request is throttled.
    case off
    case enforced(CapacityScaleFactor)

    public static let forms = "real, off, or a fraction of DynamoDB's limits from x0.0001 to x1"

    public init(_ scale: CapacityScaleFactor?) { self = scale.map(Self.enforced) ?? .off }

    public init?(text: String) {
        let scale = CapacityScaleFactor(text)
        guard scale != nil || text == "off" else { return nil }
        self.init(scale)
    }

    public var scale: CapacityScaleFactor? {
        if case .enforced(let scale) = self { scale } else { nil }
    }

    public var text: String { self.scale?.text ?? "off" }

    /// The text, and what it means.
    public var summary: String {
        switch self {
        case .off: "off (no throttling)"
        case .enforced(.real): "real (DynamoDB's limits)"
        case .enforced(let scale) where scale.isSample:
            "DynamoDB's limits, for a sample of production's requests"
        case .enforced: "\(self.text) of DynamoDB's limits"
        }
    }
}

/// The settings that an option or an experiment chooses in place of the topology's.
public struct TopologyChoices: Hashable, Sendable {
    public var replication: ReplicationDelay?
    public var capacity: CapacitySetting?

    /// The settings of a cluster that replaces an emulator in a test suite.
    public static let instant = Self(replication: ReplicationDelay.none, capacity: .off)

    public init(replication: ReplicationDelay? = nil, capacity: CapacitySetting? = nil) {
        (self.replication, self.capacity) = (replication, capacity)
    }

    /// The options of `atoll up` that make these choices.
    public var arguments: [String] {
        (self.replication.map { ["--replication", $0.name] } ?? [])
            + (self.capacity.map { ["--capacity", $0.text] } ?? [])
    }
}

extension Topology {
    /// Returns the same cluster with the chosen settings.
    public func applying(_ choices: TopologyChoices) -> Topology {
        var topology = self
        if let delay = choices.replication { topology.replication = delay }
        if let capacity = choices.capacity { topology.tables.capacity = capacity.scale }
        return topology
    }
}

extension YAMLConfigReader {
    /// Reads the key `capacity` of a topology or an experiment.
    public mutating func readCapacity(_ node: YAMLNode?) -> CapacitySetting? {
        self.parseScalar(node, of: "capacity", allowed: CapacitySetting.forms) {
            CapacitySetting(text: $0)
        }
    }
}
