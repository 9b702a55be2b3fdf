import Catalog
import DynamoAPI
import NodeCore
public import Primitives
import Raft

/// What a cluster of some size costs: it is founded, given tables and written to, and every message
/// is counted.
///
/// Nothing breaks. Zones are a quarter of a millisecond apart and regions 40, a turn takes no time,
/// and links have no bounds: so times are those of the protocol, and the least that there can be.
public final class ScaleStudy {
    public struct Size: Equatable, Sendable {
        /// A rank is one byte.
        public static let regionsMax = 256
        /// Each is a member of its region's catalog.
        public static let nodesPerRegionMax = ConsensusLimits.membersMax
        /// The simulation has a path for each pair.
        public static let nodesMax = 1_024
        /// Beside the one that is written to.
        public static let idleTablesMax = TableLimits.tablesMax - 1
        public static let writesPerSecondMax = 100_000

        public var regions: Int
        public var nodesPerRegion: Int
        /// The regions of the table that is written to.
        public var replicas: Int
        /// In the first region.
        public var idleTables = 0
        /// Over all replicas together.
        public var writesPerSecond = 100

        public init(regions: Int, nodesPerRegion: Int) {
            self.regions = regions
            self.nodesPerRegion = nodesPerRegion
            self.replicas = regions
        }
    }

    /// In their order; those that have nothing to do are left out.
    public enum Step: String, CaseIterable, Sendable {
        /// From empty disks until every region has a catalog.
        case found
        /// The idle tables are made, one after the other.
        case tables
        /// The table that is written to is made.
        case table
        /// It gets all its replicas but the last, many at once.
        case replicas
        /// It gets the last.
        case replica
        case idle
        /// Each of another item, in its regions by turns, until all have all.
        case writes
    }

    public struct Cost: Sendable {
        public var step: Step
        /// Until it was done.
        public var took: Nanoseconds
        /// Messages are counted for longer: until what follows from it is through.
        public var counted: Nanoseconds
        public var sent: MessageCount
    }

    /// A step that did not come to its end, or broke a promise.
    public struct Failure: Error, Equatable {
        public var text: String
    }

    public static let writeSeconds = 5
    private static let itemPadding = 100
    private static let patience: Nanoseconds = .seconds(60)
    /// For what follows from a step: longer than a cursor waits for its entry in the log.
    private static let aftermath: Nanoseconds = .milliseconds(1_200)

    public let size: Size
    private let cluster: SteeredCluster
    private var sent = MessageCount()
    /// By path.
    private var isUsed: [Bool]
    /// The first so many regions have the table.
    private var holders = 1
    private var successes = 0
    private var refusal: String?

    public init(_ size: Size) {
        self.size = size
        let names = (0..<size.regions).map { "region-\($0)" }
        let plan = ClusterPlan(name: "scale", regions: names, nodesPerRegion: size.nodesPerRegion)
        self.cluster = SteeredCluster(plan, seed: 1)
        self.isUsed = self.cluster.world.paths.map { _ in false }
        self.cluster.world.filter = { [unowned self] message, from, to in
            self.sent.add(message)
            self.isUsed[self.cluster.world.place(from, to)] = true
            return true
        }
    }

    /// Takes all steps, and tells of each when it is over.
    public func run(_ tell: (Cost) -> Void) throws(Failure) {
        for step in Step.allCases where self.has(step) {
            // Nodes slow their heartbeats two seconds after their last work.
            if step == .idle { self.cluster.run(for: .seconds(3)) }
            self.sent = MessageCount()
            let start = self.cluster.now
            try self.take(step)
            let took = self.cluster.now.since(start)
            if step != .idle { self.cluster.run(for: Self.aftermath) }
            if let text = self.cluster.broken.first { throw Failure(text: text) }
            let counted = self.cluster.now.since(start)
            tell(Cost(step: step, took: took, counted: counted, sent: self.sent))
        }
    }

    /// Streams that stand, and those of them that have carried a message.
    public var streams: (open: Int, used: Int) {
        (self.cluster.world.paths.count(where: \.isOpen), self.isUsed.count { $0 })
    }

    /// Of the table that is written to, as regions tell it each other.
    public var recordBytes: Int {
        let node = self.cluster.machines[0].process?.loop.node
        return node?.table(named: RequestForms.table)?.shared.encoded.count ?? 0
    }

    /// Frees what the nodes hold, and nothing of disks and network: so it can be weighed.
    public func endProcesses() { for machine in self.cluster.machines { machine.process = nil } }

    // MARK: Steps

    private func has(_ step: Step) -> Bool {
        switch step {
        case .found, .table, .idle, .writes: true
        case .tables: self.size.idleTables > 0
        case .replicas: self.size.replicas > 2
        case .replica: self.size.replicas > 1
        }
    }

    private func take(_ step: Step) throws(Failure) {
        switch step {
        case .found:
            for region in 0..<self.size.regions {
                try self.wait("region \(region) is initialised") { self.cluster.isWhole(region) }
            }
        case .tables: for number in 0..<self.size.idleTables { try self.create("idle-\(number)") }
        case .table: try self.create(RequestForms.table)
        case .replicas: try self.share(among: self.size.replicas - 1)
        case .replica: try self.share(among: self.size.replicas)
        case .idle: self.cluster.run(for: .seconds(3))
        case .writes: try self.write()
        }
    }

    private func create(_ table: String) throws(Failure) {
        self.ask(.table(.create(.init(onDemand: table))), of: 0)
        try self.wait("\(table) is active") { self.cluster.isActive(table, in: 0) }
    }

    /// Each region that has the table adds one, at the same time, until so many have it.
    ///
    /// One after the other would cost the cube of the regions.
    private func share(among wanted: Int) throws(Failure) {
        let table = RequestForms.table
        while self.holders < wanted {
            let added = self.holders..<min(wanted, 2 * self.holders)
            for (sponsor, region) in added.enumerated() {
                var request = UpdateTableRequest(table: table)
                request.replicas = [.create(region: self.cluster.plan.regions[region].name)]
                self.ask(.table(.update(request)), of: sponsor * self.size.nodesPerRegion)
            }
            self.holders = added.upperBound
            try self.wait("\(self.holders) regions have the table", every: .milliseconds(10)) {
                (0..<self.holders).reversed().allSatisfy { self.cluster.isActive(table, in: $0) }
            }
        }
    }

    private func write() throws(Failure) {
        let count = self.size.writesPerSecond * Self.writeSeconds
        let forms = RequestForms(keys: count, padding: Self.itemPadding, TablePlan())
        let plain = WriteAttributes(forms.plan, write: 0, isUpdate: false, second: 0)
        self.successes = 0
        for key in 0..<count {
            // By chance: writes at a fixed pace would keep step with the nodes' timers.
            let at = self.cluster.random.below(.seconds(UInt64(Self.writeSeconds)))
            let place = self.cluster.random.number(below: self.size.nodesPerRegion)
            let node = key % self.size.replicas * self.size.nodesPerRegion + place
            self.cluster.after(at) { [unowned self] in
                self.ask(.write(forms.put(key, [], plain)), of: node)
            }
        }
        try self.wait("all writes succeed") { self.successes == count }
        try self.wait("all regions agree", every: .milliseconds(10)) {
            self.cluster.agrees(on: RequestForms.table, in: 0..<self.size.replicas)
        }
    }

    private func ask(_ operation: DynamoAPI.Operation, of node: Int) {
        self.cluster.ask(operation, of: node) { [unowned self] reply in
            guard case .answered(.success) = reply else { return self.refusal = "\(reply)" }
            self.successes += 1
        }
    }

    private func wait(
        _ what: String,
        every step: Nanoseconds = .milliseconds(1),
        until holds: () -> Bool
    ) throws(Failure) {
        let took = self.cluster.run(within: Self.patience, every: step) {
            self.refusal != nil || holds()
        }
        if let refusal = self.refusal { throw Failure(text: "a request failed: \(refusal)") }
        if took == nil { throw Failure(text: "timed out waiting until \(what)") }
    }
}
