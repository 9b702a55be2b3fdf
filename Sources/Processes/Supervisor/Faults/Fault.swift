public import CommandKit
public import JSON
import Primitives
public import Topology

/// A failure that can be injected and healed.
///
/// A fault is a value that enters its effect into the ``FaultPlan`` and provides the probes that
/// verify it. The ``FaultScheduler`` decides when. ``FaultRegistry`` lists every kind.
public protocol Fault: Sendable {
    /// The word that names it: `partition`.
    static var kind: String { get }

    /// Reads a request.
    init(_ arguments: FaultArguments) throws(FaultError)

    /// The description in lists: `partition us-east-1 ⇄ eu-west-1`.
    var title: String { get }

    /// False for a restart, which ends as soon as its processes have exited.
    var lasts: Bool { get }

    /// Whether the fault kills or freezes processes.
    var stopsProcesses: Bool { get }

    /// The disks that the fault erases, if any.
    var wipe: DiskWipe? { get }

    /// Enters the effect on links, clocks and replication.
    ///
    /// The scheduler repeats this after a membership change, so that it covers new nodes too.
    func enter(_ id: Int, into plan: inout FaultPlan)

    /// Enters the effect on processes and endpoints, which a membership change preserves.
    func enterOnce(_ id: Int, into plan: inout FaultPlan)

    /// Rejects table names that the cluster does not know.
    @MainLoop func checkNames(in fleet: Supervisor) async throws(FaultError)

    /// Rejects a fault that cannot start in the cluster's current state.
    @MainLoop func check(in fleet: Supervisor) throws(FaultError)

    /// Returns the probes that verify a start or an end.
    ///
    /// It is called after the plan has changed, and before any process has been signaled.
    @MainLoop func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe]
}

extension Fault {
    public var lasts: Bool { true }
    public var stopsProcesses: Bool { false }
    public var wipe: DiskWipe? { nil }
    public var wipes: Bool { self.wipe != nil }
    public func enter(_ id: Int, into plan: inout FaultPlan) {}
    public func enterOnce(_ id: Int, into plan: inout FaultPlan) {}
    @MainLoop public func checkNames(in fleet: Supervisor) async throws(FaultError) {}
    @MainLoop public func check(in fleet: Supervisor) throws(FaultError) {}
}

/// The state before a change, what a probe measured after it, and whether that was expected.
public struct Measurement: Equatable, Sendable {
    public var what: String
    public var before: String
    public var after: String
    public var expected: String
    public var isAsExpected: Bool
    /// Why what is as expected proves nothing, for people; nil when it does.
    public var unproved: String?

    public init(
        _ what: String,
        before: String,
        after: String,
        expected: String,
        isAsExpected: Bool,
        unproved: String? = nil
    ) {
        self.what = what
        self.before = before
        self.after = after
        self.expected = expected
        self.isAsExpected = isAsExpected
        self.unproved = isAsExpected ? unproved : nil
    }

    /// Why nothing differs, where these other faults want the same.
    static func sameAsBefore(_ others: [Int]) -> String {
        guard !others.isEmpty else { return "already in this state" }
        let names = NameList.text(others.map { "f\($0)" }, max: 8)
        return "same effect as \(names)"
    }

    /// The result for a place where no node responds; its nodes get the fault when they run again.
    static func unmeasured(_ what: String) -> Measurement {
        Self.missing(what, because: "no node there responds")
    }

    /// The result of a probe that was still running when its fault ended.
    static func tooShort(_ what: String) -> Measurement {
        Self.missing(what, because: "the fault was too short to probe")
    }

    private static func missing(_ what: String, because reason: String) -> Measurement {
        Measurement(
            what,
            before: "not measured",
            after: "not measured",
            expected: "",
            isAsExpected: true,
            unproved: reason
        )
    }

    /// The same reading, from a probe that other changes have invalidated.
    var disturbed: Measurement {
        var measurement = self
        measurement.isAsExpected = true
        measurement.unproved = "the cluster changed during the probe"
        return measurement
    }

    public var json: JSONValue {
        [
            "what": .string(self.what), "before": .string(self.before),
            "after": .string(self.after), "expected": .string(self.expected),
            "ok": .bool(self.isAsExpected),
            "unproved": self.unproved.map { .string($0) } ?? .null,
        ]
    }
}

/// Why a fault was not injected or not healed.
public struct FaultError: Error, Equatable, Sendable {
    public var message: String
    public var hint: String
    public var measurements: [Measurement]

    public init(_ message: String, hint: String = "", measurements: [Measurement] = []) {
        self.message = message
        self.hint = hint
        self.measurements = measurements
    }
}

extension [Measurement] {
    /// The same, if all of them are as expected.
    ///
    /// - Throws: an error that carries all measurements.
    func proven() throws(FaultError) -> [Measurement] {
        guard self.allSatisfy(\.isAsExpected) else {
            throw FaultError(
                "some measurements do not show the expected effect",
                measurements: self
            )
        }
        return self
    }
}

/// The members of a request for a fault, checked against the topology.
public struct FaultArguments: Sendable {
    public var topology: Topology
    public var json: JSONValue
    private let dax: [DaxPlan]

    /// Without `dax` there are the DAX clusters of the topology, and no others.
    public init(topology: Topology, dax: [DaxPlan]? = nil, json: JSONValue) {
        self.topology = topology
        self.json = json
        let ports = dax == nil ? ClusterPorts(topology, offset: 0) : nil
        self.dax = dax ?? ports.map { DaxPlan.declared(topology, $0) } ?? []
    }

    /// The DAX nodes that the target means, all of one cluster; nil when it means none.
    public func daxNodes() -> [DaxPlan.Node]? {
        guard let word = self.json["target"]?.string, self.topology.nodes(matching: word) == nil
        else { return nil }
        let node = self.dax.flatMap(\.nodes).first { $0.name == word }
        return node.map { [$0] } ?? self.dax.first { $0.label == word }?.nodes
    }

    public func text(_ name: String) throws(FaultError) -> String {
        guard let text = self.json[name]?.string else {
            throw FaultError("the fault requires \"\(name)\"")
        }
        return text
    }

    public func flag(_ name: String) -> Bool { self.json[name]?.bool ?? false }

    /// A number that is not negative; zero when absent.
    public func count(_ name: String) throws(FaultError) -> UInt64 {
        guard let value = self.json[name], value != .null else { return 0 }
        guard let number = value.uint64 else {
            throw FaultError("\"\(name)\" must be a non-negative integer")
        }
        return number
    }

    /// A number with a sign; zero when absent.
    public func signed(_ name: String) throws(FaultError) -> Int64 {
        guard let value = self.json[name], value != .null else { return 0 }
        guard let number = value.int else { throw FaultError("\"\(name)\" must be an integer") }
        return Int64(number)
    }

    /// The positions of the nodes that a member's word means.
    public func nodes(_ name: String) throws(FaultError) -> [Int] {
        let word = try self.text(name)
        guard let nodes = self.topology.nodes(matching: word) else {
            throw self.unknown(word, among: self.topology.selectorWords)
        }
        return nodes.map { Int($0.index) }
    }

    /// The rank of the region that a member names.
    public func region(_ name: String) throws(FaultError) -> Int {
        let word = try self.text(name)
        guard let region = self.topology.region(named: word) else {
            let places = Set(
                (self.topology.nodes(matching: word) ?? []).map { self.topology.node($0).region }
            )
            if let place = places.first, places.count == 1 {
                let region = self.topology.region(place).name
                throw FaultError(
                    "\(word) is only a part of \(region), and this fault applies to whole regions",
                    hint: "Did you mean \(region)? To fail only that part: atoll fault kill "
                        + "\(word)"
                )
            }
            throw self.unknown(word, among: self.topology.presentRegions.map(\.name))
        }
        return Int(region.id.rank)
    }

    /// Two disjoint groups of nodes; `rest` means all that the other does not.
    public func sides() throws(FaultError) -> (a: [Int], b: [Int]) {
        let all = Set(self.topology.presentNodes.map { Int($0.id.index) })
        let aIsRest = try self.text("a") == "rest"
        let bIsRest = try self.text("b") == "rest"
        guard !(aIsRest && bIsRest) else {
            throw FaultError("at least one side must be a region, a zone or a node")
        }
        let a = aIsRest ? all.subtracting(try self.nodes("b")) : Set(try self.nodes("a"))
        let b = bIsRest ? all.subtracting(a) : Set(try self.nodes("b"))
        guard a.isDisjoint(with: b) else {
            throw FaultError(
                "\(try self.text("a")) and \(try self.text("b")) overlap",
                hint: "Specify two sides that have no node in common."
            )
        }
        guard !a.isEmpty, !b.isEmpty else { throw FaultError("one side has no nodes") }
        return (a.sorted(), b.sorted())
    }

    private func unknown(_ word: String, among known: [String]) -> FaultError {
        let ofDax = self.dax.flatMap { [$0.label] + $0.nodes.map(\.name) }
        guard !ofDax.contains(word) else {
            return FaultError(
                "\(word) belongs to DAX, and this fault applies to database nodes",
                hint: "DAX nodes support the faults kill, freeze and restart."
            )
        }
        let near = Suggestion.nearest(to: word, among: known + ofDax)
        return FaultError(
            "unknown target \(word)",
            hint: near.map { "Did you mean \($0)?" } ?? "\"atoll status\" lists all names."
        )
    }
}

/// Every kind of fault.
public enum FaultRegistry {
    public static let kinds: [any Fault.Type] = [
        KillFault.self, FreezeFault.self, RestartFault.self, PartitionFault.self, SlowFault.self,
        ClockFault.self, PauseReplicationFault.self, EndpointFault.self, RegionDownFault.self,
        EmptyDNSFault.self, DenyReplicationFault.self,
    ]

    /// What these kinds do when their target is of DAX.
    private static let ofDax: [any Fault.Type] = [
        DaxFault<KillFault>.self, DaxFault<FreezeFault>.self, DaxFault<RestartFault>.self,
    ]

    public static func fault(_ arguments: FaultArguments) throws(FaultError) -> any Fault {
        let requested = try arguments.text("kind")
        let kind = requested == FreezeFault.formerKind ? FreezeFault.kind : requested
        if arguments.daxNodes() != nil, let type = self.ofDax.first(where: { $0.kind == kind }) {
            return try type.init(arguments)
        }
        guard let type = self.kinds.first(where: { $0.kind == kind }) else {
            let known = self.kinds.map { $0.kind }
            throw FaultError(
                "unknown fault \(kind)",
                hint: "Valid faults: \(known.joined(separator: ", "))."
            )
        }
        return try type.init(arguments)
    }
}
