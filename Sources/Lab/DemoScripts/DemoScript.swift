import ControlAPI
import JSON

/// A demo that a user wrote: narration, PartiQL statements, deliveries and faults.
public struct DemoScript: Sendable {
    public enum Consistency: String, CaseIterable, Sendable {
        case oneRegion = "one-region"
        case eventual, strong
    }

    struct Table: Sendable {
        var name: String
        /// The partition key and the optional sort key, each with the type `S` or `N`.
        var keys: [(name: String, type: String)]
    }

    /// One request: a statement, or a transaction of several.
    struct Request: Sendable {
        /// An attribute of the first item that an earlier request returned.
        typealias SavedValue = (request: Int, attribute: String)

        var line: Int
        var region = 0
        var client = ""
        var hasNamedClient = false
        var statements: [(text: String, parameters: [SavedValue])] = []
        var isTransaction = false
        var isRead = true
        var isConsistent = true
        /// A word such as `ok`, or some attributes of the first item.
        var expected: JSONValue?

        var text: String { self.statements.map(\.text).joined(separator: "; ") }
    }

    /// The pending changes that a step delivers; a nil member selects all.
    struct Delivery: Sendable {
        var source, destination, request: Int?
        var key: String?
    }

    struct Fault: Sendable {
        var text: String
        var request: FaultRequest
        var region = 0
        /// The regions that cannot exchange changes with ``region``.
        var cutOff: [Int] = []
        var isDown = false

        var clockOffset: Int64? {
            if case .clock(let clock) = self.request.spec { clock.offsetNs } else { nil }
        }
    }

    enum Action: Sendable {
        case say(String)
        case request(Int)
        case deliver(Delivery)
        case fault(Fault)
        case heal
    }

    let path: String
    public internal(set) var title = ""
    public internal(set) var regions: [String] = []
    var consistency = Consistency.eventual
    var tables: [Table] = []
    var setup: [Request] = []
    var requests: [Request] = []
    var steps: [(line: Int?, action: Action)] = []

    /// Whether changes wait on the links until a step delivers them.
    var hasDeliveries: Bool { self.consistency == .eventual && self.regions.count > 1 }

    var faults: [Fault] {
        self.steps.compactMap { if case .fault(let fault) = $0.action { fault } else { nil } }
    }

    /// The topology of the demo's temporary cluster, as YAML.
    public var topology: String {
        """
        name: demo
        regions: [\(self.regions.map { "{name: \($0), nodes: 1}" }.joined(separator: ", "))]
        replication-factor: 1
        partitions-per-table: 1
        network: {latency: 1ms}

        """
    }

    /// Returns a line such as `ann in eu-west-1: SELECT …`.
    func describe(request index: Int, isBrief: Bool = false) -> String {
        let request = self.requests[index]
        let region = self.regions[request.region]
        let isLong = isBrief && request.statements.count > 2
        return (request.hasNamedClient ? "\(request.client) in " : "") + "\(region): "
            + (isLong ? "the transaction in line \(request.line)" : request.text)
    }

    func locate(_ line: Int?) -> String { self.path + (line.map { ":\($0)" } ?? "") }
}
