public import JSON
public import Primitives

/// A tag of a table.
public struct Tag: Equatable, Sendable {
    public var key: String
    public var value: String

    public init(_ key: String, _ value: String) {
        self.key = key
        self.value = value
    }

    public var text: String { "\(self.key)=\(self.value)" }
}

/// What there is to break, seen from an experiment's region.
public struct Inventory: Sendable {
    public var region: String
    /// All of the cluster.
    public var regions: [String]
    /// Of this region: `us-east-1a`.
    public var zones: [String]
    public var globalTables: [(name: String, tags: [Tag])] = []

    public init(region: String, among regions: [String], zones: [String]) {
        self.region = region
        self.regions = regions
        self.zones = zones
    }

    public static func arn(of table: String, in region: String) -> String {
        "arn:aws:dynamodb:\(region):\(OwnAccount.id):table/\(table)"
    }
}

/// Which requests get which error.
public struct ErrorPlan: Equatable, Sendable {
    public var error: String
    /// None means all.
    public var operations: [String]
    /// Nil means all.
    public var table: String?
    public var percentage: Int

    public init(_ error: String, operations: [String], percentage: Int = 100) {
        self.error = error
        self.operations = operations
        self.percentage = percentage
    }
}

/// What an action breaks.
public enum Disruption: Equatable, Sendable {
    /// To and from a region.
    case pauseReplication(of: [String], in: String)
    /// The region's endpoint answers nobody.
    case silence(String)
    /// The network between a zone and everything else.
    case isolate(zone: String)
    /// The network between two regions.
    case cut(String, from: String)
    case errors(ErrorPlan, in: String)
}

/// An action of an experiment.
public struct ActionID: Hashable, Sendable {
    public var experiment: String
    public var name: String
}

/// What a host must do; each but `tell` is answered, in any order.
public enum Effect: Equatable, Sendable {
    /// Answered by ``FaultInjector/take(_:for:at:)``, or ``FaultInjector/fail(_:because:at:)``.
    case survey(experiment: String, withTables: Bool)
    /// The fault heals by itself after its time; answered by `injected` or `refused`.
    case inject(ActionID, Disruption, lasts: Nanoseconds)
    /// Before its time.
    case heal(ActionID)
    /// For people.
    case tell(String)
}

/// What became of an action's fault; after `injected` comes one of the last three.
public enum FaultNews: Equatable, Sendable {
    /// It is in force; an object with its `id`, its `title`, and whatever proves it.
    case injected(JSONValue)
    /// It has not taken effect, for this reason.
    case refused(String)
    /// Its time is over, and it is healed.
    case expired
    /// It was healed before its time, by whomever.
    case healed
    /// It could not be healed, for this reason.
    case stuck(String)
}

/// Where an experiment or one of its actions stands; only actions are ever skipped.
public enum Status: String, Sendable {
    case pending, initiating, running, stopping
    case completed, stopped, failed, cancelled, skipped

    public var isFinal: Bool { ![.pending, .initiating, .running, .stopping].contains(self) }
}

/// The ends of an experiment that say something of what it was run against.
public enum Finding {
    /// The reason of an experiment that is stopped.
    public static let halted = "Experiment halted by stop condition."
    /// The code of the error of one that has failed.
    public static let assertionFailed = "AlarmStateAssertionFailed"
}
