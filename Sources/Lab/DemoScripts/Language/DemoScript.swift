import ControlAPI
import JSON
import Primitives

/// A demo file: a cluster, its tables, and the steps that act on them.
public struct DemoScript: Sendable {
    public enum Consistency: String, CaseIterable, Sendable {
        case oneRegion = "one-region"
        case eventual, strong
    }

    struct Table: Sendable {
        var name: String
        /// The partition key and the optional sort key, each with the type `S` or `N`.
        var keys: [(name: String, type: String)]
        /// The key of the global index `by-NAME`.
        var indexKey: (name: String, type: String)?
        var hasStream: Bool = false
        /// Whether the table has its own `consistency: strong`.
        var isStrong: Bool = false
        var origin: Origin = .declared

        enum Origin: Sendable {
            case declared
            /// A step creates the table, so it does not exist from the start.
            case step
            /// The table of the generated load, whose items are too many to show.
            case load
        }

        static let forLoad: Table = Table(name: "atoll-load", keys: [("id", "S")], origin: .load)
    }

    /// One request: a statement, a transaction of several, or an operation of DynamoDB's API.
    struct Request: Sendable {
        /// An attribute of the first item that an earlier request returned, or a path in the
        /// response to an operation.
        typealias SavedValue = (request: Int, attribute: String)

        var line: Int
        var region: Int = 0
        var client: String = ""
        var hasNamedClient: Bool = false
        var statements: [(text: String, parameters: [SavedValue])] = []
        var call: Call?
        var isTransaction: Bool = false
        var isRead: Bool = true
        var isConsistent: Bool = true
        /// A transaction's `ClientRequestToken`.
        var token: String?
        var expectation: Expectation?

        var text: String { self.call?.text ?? self.statements.map(\.text).joined(separator: "; ") }
    }

    struct Call: Sendable {
        var operation: String
        /// A string such as `$name` stands for one of the ``parameters``.
        var body: JSONValue
        var parameters: [String: Request.SavedValue] = [:]
        var viaDax: Bool = false
        var text: String = ""

        var isOnItems: Bool {
            SupervisorAPI.DynamoDBRequest.itemOperations.contains(self.operation)
        }
    }

    /// The pending changes that a step delivers; a nil member selects all.
    struct Delivery: Sendable, Equatable {
        var source, destination, request: Int?
        var key: String?
    }

    struct Fault: Sendable {
        var text: String
        var request: FaultRequest
        var region: Int = 0
        /// Whether the fault acts on some nodes of ``region``, and not on all.
        var isOnNodes: Bool = false
        /// The regions that cannot exchange changes with ``region``.
        var cutOff: [Int] = []
        var isDown: Bool = false

        var clockOffset: Int64? {
            if case .clock(let clock) = self.request.spec { clock.offsetNs } else { nil }
        }
    }

    /// What an operator does to the cluster.
    enum Operation: Sendable {
        case addNode(region: Int)
        /// Without a name, the node that was added last.
        case removeNode(String?)
        case split(table: String, region: Int, at: String)
        case flushCache(region: Int)
    }

    /// What a step `show` displays.
    struct View: Sendable {
        enum Subject: String, CaseIterable, Sendable {
            case items, ring, raft, lag, conflicts, stream, load
        }

        var subject: Subject
        var table: String
        var region: Int = 0
        var key: String?
        var expectation: Expectation?
    }

    enum Action: Sendable {
        case say(String)
        case request(Int)
        case deliver(Delivery)
        case fault(Fault)
        case heal
        case wait(Nanoseconds)
        case show(View)
        case operate(Operation)
        /// Nil stops the load.
        case load(SupervisorAPI.LoadGeneratorRequest?)
        /// Drops the messages from one node to another, or holds them back for a time.
        case disturb(from: String, to: String, delay: Nanoseconds?)
    }

    struct Step: Sendable {
        var line: Int?
        var action: Action
        /// The step's time in a simulation.
        ///
        /// Such a step does not wait for its result.
        var at: Nanoseconds?
    }

    public let path: String
    public internal(set) var title: String = ""
    public internal(set) var summary: String = ""
    public internal(set) var regions: [String] = []
    /// Commands to try afterwards, without the leading `atoll`.
    public internal(set) var next: [(command: String, purpose: String)] = []
    var consistency: Consistency = .eventual
    var cluster: DemoTopology = DemoTopology()
    /// The simulation's seed; nil if the file plays on real processes.
    var seed: UInt64?
    var tables: [Table] = []
    var setup: [Request] = []
    var requests: [Request] = []
    var steps: [Step] = []

    public var isSimulated: Bool { self.seed != nil }
    public var stepCount: Int { self.steps.count }

    /// The topology of the demo's temporary cluster, as YAML.
    public var topology: String { self.cluster.yaml(regions: self.regions) }

    /// Whether changes wait on the links until a step delivers them.
    var hasDeliveries: Bool {
        self.consistency == .eventual && self.regions.count > 1 && !self.cluster.hasReplication
    }

    var faults: [Fault] {
        self.steps.compactMap { if case .fault(let fault) = $0.action { fault } else { nil } }
    }

    /// The tables whose items the slides show.
    var shownTables: [Table] { self.tables.filter { $0.origin != .load } }

    /// The tables under the key `tables`, which are those whose changes a step can deliver.
    var declaredTables: [String] { self.tables.filter { $0.origin == .declared }.map(\.name) }

    func isStrong(_ table: Table) -> Bool { table.isStrong || self.consistency == .strong }

    /// Returns a line such as `ann in eu-west-1: SELECT …`.
    func describe(request index: Int, isBrief: Bool = false) -> String {
        let request = self.requests[index]
        let isLong = isBrief && request.statements.count > 2
        return (request.hasNamedClient ? "\(request.client) in " : "")
            + self.regions[request.region]
            + (request.isRead && !request.isConsistent ? ", eventual read" : "")
            + (request.call?.viaDax == true ? ", through DAX" : "")
            + (request.token.map { ", token \($0)" } ?? "") + ": "
            + (isLong ? "the transaction in line \(request.line)" : request.text)
    }

    func locate(_ line: Int?) -> String { self.path + (line.map { ":\($0)" } ?? "") }
}
