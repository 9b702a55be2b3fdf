import ClusterProcesses
import CommandKit
import HTTPClient
import JSON
import Placement
import Primitives

/// What the nodes of one region say of its ring (`GET /_atoll/ring`).
struct RingReport {
    /// One node as the region's catalog has it.
    struct Member {
        var phase: String
        var replicas: Int
        /// In the catalog.
        var votes: Bool
    }

    /// What each node that answered said of itself, by id.
    let answers: [Int: JSONValue]
    /// The answer with the latest catalog; nil when nobody has one.
    private let latest: JSONValue?

    init(_ answers: [Int: JSONValue]) {
        self.answers = answers
        self.latest = answers.values.filter { $0["catalogVersion"]?.uint64 != nil }
            .max { $0["catalogVersion"]?.uint64 ?? 0 < $1["catalogVersion"]?.uint64 ?? 0 }
    }

    var isHeard: Bool { self.latest != nil }

    /// Whether the catalog goes by this version of the charter: else it tells of the past.
    func hasAdopted(_ version: UInt64) -> Bool {
        (self.latest?["adoptedVersion"]?.uint64).map { $0 >= version } ?? false
    }

    /// Every replica is where the ring wants it.
    var isAtRest: Bool { self.latest?["atRest"]?.bool == true }
    var movesDone: Int { self.latest?["movesDone"]?.int ?? 0 }
    var movesUndone: Int { self.latest?["movesUndone"]?.int ?? 0 }
    var movesLeft: Int { self.latest?["movesLeft"]?.int ?? 0 }

    /// The nodes that moves wait for, and that the catalog's leader does not hear.
    var awaited: [String] {
        self.answers.values.first { $0["leadsCatalog"]?.bool == true }?.texts("waitsFor") ?? []
    }

    var hasLeader: Bool { self.answers.values.contains { $0["leadsCatalog"]?.bool == true } }

    /// Whether all that answer are heard by all others.
    var isConnected: Bool { !self.answers.values.contains { $0["heardByAll"] == false } }

    /// How many partitions a node leads; nil when it does not say.
    func leads(of id: Int) -> Int? { self.answers[id]?["leads"]?.int }

    /// Partitions that are led by another node than the one that should, or by none.
    var misled: Int {
        let usurped = self.answers.values.reduce(0) { $0 + ($1["leadsForOthers"]?.int ?? 0) }
        let lacking = (self.latest?.list("members") ?? []).reduce(0) { sum, member in
            guard let leads = member["id"]?.int.flatMap(self.leads) else { return sum }
            return sum + max(0, (member["preferred"]?.int ?? 0) - leads)
        }
        return max(usurped, lacking)
    }

    func member(_ id: Int) -> Member? {
        self.latest?.list("members").first { $0["id"]?.int == id }.map {
            Member(
                phase: $0["phase"]?.string ?? "",
                replicas: $0["replicas"]?.int ?? 0,
                votes: $0["votes"]?.bool ?? false
            )
        }
    }

    /// Empty unless they were asked for.
    var groups: [PlacedGroup] {
        (self.latest?.list("groups") ?? []).map { group in
            PlacedGroup(
                token: group["token"]?.uint64 ?? 0,
                nodes: group.list("nodes").compactMap(\.int).map { NodeID(UInt16(clamping: $0)) }
            )
        }
    }
}

extension RingReport {
    /// Asks the nodes of a region that run.
    @MainLoop init(of region: String, in processes: Processes, withGroups: Bool = false) async {
        let nodes = processes.nodes.filter { $0.region == region && $0.answers }
        let page = "/_atoll/ring" + (withGroups ? "?groups=all" : "")
        let results = await processes.cluster.http.gather(
            nodes.map { HTTPClient.Request("GET", page, port: $0.port, timeoutMilliseconds: 1_000) }
        )
        var answers: [Int: JSONValue] = [:]
        for (node, result) in zip(nodes, results) { answers[node.index] = result.okJSON }
        self.init(answers)
    }
}
