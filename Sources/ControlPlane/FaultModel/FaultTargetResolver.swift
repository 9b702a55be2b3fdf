public import ClusterFiles
import CommandKit
import ControlAPI
import Primitives
public import Topology
import UserText

/// Resolves the names in a fault to the nodes and regions of a cluster.
public struct FaultTargetResolver: Sendable {
    public let topology: Topology
    /// The index of the node that the target `leader` stands for, once it has been looked up.
    public var leader: Int?
    /// The copies of the application's services, such as `api@us-east-1`.
    public var serviceCopies: [String] = []
    private let dax: [DaxClusterLayout]

    /// Without `dax`, the cluster has only the DAX clusters that the topology declares.
    public init(_ topology: Topology, dax: [DaxClusterLayout]? = nil) {
        self.topology = topology
        let ports = dax == nil ? ClusterPorts(topology, offset: 0) : nil
        self.dax =
            dax ?? ports.map { DaxClusterLayout.declaredClusters(in: topology, ports: $0) } ?? []
    }

    /// Validates a fault's definition of `leader`.
    ///
    /// If the leader has not been looked up, a node of its region stands in for it, so that an
    /// experiment can be checked before its cluster exists.
    func resolvingLeader(of spec: FaultSpec) throws(FaultError) -> FaultTargetResolver {
        var targets = self
        guard let leader = spec.leader else {
            targets.leader = nil
            return targets
        }
        guard spec.targets.contains(where: self.isLeaderTarget) else {
            throw FaultError(
                "--table, --key and --region apply only to the target leader",
                hint: "For example: atoll fault kill leader --table shop --key pk=tea"
            )
        }
        let region = try leader.region.map(self.resolveRegion) ?? self.topology.presentRanks[0]
        targets.leader = self.leader ?? Int(self.topology.regions[region].nodes[0].index)
        return targets
    }

    private func isLeaderTarget(_ word: String) -> Bool {
        word == FaultSpec.LeaderTarget.target && self.topology.nodes(matching: word) == nil
    }

    /// A target as a title shows it: `leader` also names its node.
    func displayName(of word: String) -> String {
        guard self.isLeaderTarget(word), let leader = self.leader else { return word }
        return "\(word) \(self.topology.nodes[leader].name)"
    }

    /// The nodes of one DAX cluster that a name selects; nil if it names no part of DAX.
    public func resolveDaxNodes(_ word: String) -> [DaxClusterLayout.Node]? {
        guard self.topology.nodes(matching: word) == nil else { return nil }
        let node = self.dax.flatMap(\.nodes).first { $0.name == word }
        return node.map { [$0] } ?? self.dax.first { $0.label == word }?.nodes
    }

    /// Whether a target has the form `SERVICE@REGION`.
    public static func namesServiceCopy(_ word: String) -> Bool { word.contains("@") }

    /// Validates the name of a service's copy; nil if the target is of another kind.
    func resolveServiceCopy(_ word: String) throws(FaultError) -> String? {
        guard Self.namesServiceCopy(word) else { return nil }
        guard !self.serviceCopies.contains(word) else { return word }
        let near = SpellingSuggestion.nearest(to: word, among: self.serviceCopies)
        let others =
            self.serviceCopies.isEmpty
            ? "Only an experiment with \"services\" has such targets."
            : "The copies are \(NameListFormatter.format(self.serviceCopies, max: 8))."
        throw FaultError(
            "unknown service copy \(TextEscaper.escapeForTerminal(word))",
            hint: near.map { "Did you mean \($0)?" } ?? others
        )
    }

    /// The indexes of the nodes of a region or zone, or of one node.
    public func resolveNodes(_ word: String) throws(FaultError) -> [Int] {
        if self.isLeaderTarget(word) {
            guard let leader = self.leader else {
                throw FaultError(
                    "the target leader requires a table",
                    hint: "Add the key whose partition it leads: --table shop --key pk=tea"
                )
            }
            return [leader]
        }
        guard let nodes = self.topology.nodes(matching: word) else {
            throw self.unknownTargetError(
                word,
                among: self.topology.selectorNames + [FaultSpec.LeaderTarget.target]
            )
        }
        return nodes.map { Int($0.index) }
    }

    /// The rank of a region.
    public func resolveRegion(_ word: String) throws(FaultError) -> Int {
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
            throw self.unknownTargetError(word, among: self.topology.presentRegions.map(\.name))
        }
        return Int(region.id.rank)
    }

    /// Two disjoint groups of nodes; `rest` selects all nodes that are not on the other side.
    public func resolvePartitionSides(_ one: String, _ other: String) throws(FaultError) -> (
        a: [Int], b: [Int]
    ) {
        let all = Set(self.topology.presentNodes.map { Int($0.id.index) })
        guard one != "rest" || other != "rest" else {
            throw FaultError("at least one side must be a region, a zone or a node")
        }
        let a =
            one == "rest"
            ? all.subtracting(try self.resolveNodes(other)) : Set(try self.resolveNodes(one))
        let b = other == "rest" ? all.subtracting(a) : Set(try self.resolveNodes(other))
        guard a.isDisjoint(with: b) else {
            throw FaultError(
                "\(one) and \(other) overlap",
                hint: "Specify two sides that have no node in common."
            )
        }
        guard !a.isEmpty, !b.isEmpty else { throw FaultError("one side has no nodes") }
        return (a.sorted(), b.sorted())
    }

    private func unknownTargetError(_ word: String, among known: [String]) -> FaultError {
        if let copy = self.serviceCopies.first(where: { $0 == word || $0.hasPrefix(word + "@") }) {
            return FaultError(
                "\(word) is a service, and not a valid target here",
                hint: "The faults kill, freeze and restart take one copy, such as \(copy)."
            )
        }
        let ofDax = self.dax.flatMap { [$0.label] + $0.nodes.map(\.name) }
        guard !ofDax.contains(word) else {
            return FaultError(
                "\(word) belongs to DAX, and this fault applies to database nodes",
                hint: "DAX nodes support the faults kill, freeze and restart."
            )
        }
        let near = SpellingSuggestion.nearest(to: word, among: known + ofDax)
        return FaultError(
            "unknown target \(word)",
            hint: near.map { "Did you mean \($0)?" } ?? "\"atoll status\" lists all names."
        )
    }
}
