import ClusterProcesses
import CommandKit
import ControlAPI
import HTTPClient
import Placement
import Primitives

/// What the nodes of one region say of its ring .
struct RingReport {
    /// What each node that answered said of itself, by id.
    let answers: [Int: NodeAPI.Ring]
    /// The answer with the latest catalog.
    private let latest: NodeAPI.Ring?

    init(_ answers: [Int: NodeAPI.Ring]) {
        self.answers = answers
        self.latest = answers.values.max { $0.catalogVersion < $1.catalogVersion }
    }

    var isHeard: Bool { self.latest != nil }

    /// Whether the catalog goes by this version of the charter: else it tells of the past.
    func hasAdopted(_ version: UInt64) -> Bool {
        self.latest.map { $0.adoptedVersion >= version } ?? false
    }

    /// Every replica is where the ring wants it.
    var isAtRest: Bool { self.latest?.atRest == true }
    var movesDone: Int { Int(clamping: self.latest?.movesDone ?? 0) }
    var movesUndone: Int { Int(clamping: self.latest?.movesUndone ?? 0) }
    var movesLeft: Int { self.latest?.movesLeft ?? 0 }

    /// The nodes that moves wait for, and that the catalog's leader does not hear.
    var awaited: [String] { self.answers.values.first(where: \.leadsCatalog)?.waitsFor ?? [] }

    var hasLeader: Bool { self.answers.values.contains(where: \.leadsCatalog) }

    /// Whether all that answer are heard by all others.
    var isConnected: Bool { self.answers.values.allSatisfy(\.heardByAll) }

    /// How many partitions a node leads; nil when it does not say.
    func leads(of id: Int) -> Int? { self.answers[id]?.leads }

    /// Partitions that are led by another node than the one that should, or by none.
    var misled: Int {
        let usurped = self.answers.values.reduce(0) { $0 + $1.leadsForOthers }
        let lacking = (self.latest?.members ?? []).reduce(0) { sum, member in
            guard let leads = self.leads(of: Int(member.id)) else { return sum }
            return sum + max(0, member.preferred - leads)
        }
        return max(usurped, lacking)
    }

    func member(_ id: Int) -> NodeAPI.Ring.Member? { self.latest?.members.first { $0.id == id } }

    /// Empty unless they were asked for.
    var groups: [PlacedGroup] {
        (self.latest?.groups ?? []).map { group in
            PlacedGroup(token: group.token, nodes: group.nodes.map { NodeID($0) })
        }
    }
}

extension RingReport {
    /// Asks the nodes of a region that run.
    @MainLoop init(of region: String, in processes: Processes, withGroups: Bool = false) async {
        let nodes = processes.nodes.filter { $0.region == region && $0.answers }
        let (route, body) = (
            NodeAPI.ring, NodeAPI.RingRequest { $0.groups = withGroups ? "all" : nil }
        )
        let results = await processes.cluster.http.gather(
            nodes.map { route.request(body, port: $0.port, timeoutMilliseconds: 1_000) }
        )
        var answers: [Int: NodeAPI.Ring] = [:]
        for (node, result) in zip(nodes, results) { answers[node.index] = route.response(result) }
        self.init(answers)
    }
}
