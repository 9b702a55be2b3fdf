import DaxCore
import DynamoAPI
import History
import NodeCore
import Primitives

/// The caches of a run, and how clients ask through them.
final class CacheStage {
    let plan: CachePlan
    let errands: Errands
    private let clients: Clients
    private let clusters: [CacheCluster]
    /// Operations of the history that a cache answered by itself, and by asking the database.
    private(set) var hits: Set<UInt64> = []
    private(set) var misses: Set<UInt64> = []

    /// `fail` hears what is wrong.
    init(
        _ plan: CachePlan,
        _ clients: Clients,
        seed: UInt64,
        bug: Bug?,
        fail: @escaping (String) -> Void
    ) {
        let seed = seed ^ 0xCAC4_E5ED
        let errands = Errands(clients, seed: seed)
        self.plan = plan
        self.errands = errands
        self.clients = clients
        self.clusters = plan.clusters.map {
            CacheCluster($0, wayMax: plan.wayMax, bug: bug, clients, errands, fail: fail)
        }
        clients.detour = { [unowned self] in self.takes($0) }
    }

    /// Brings the nodes into the state that the faults in force want; at first, starts them.
    func obey(_ faults: [Fault]) {
        for cluster in self.clusters { cluster.obey(faults) }
    }

    /// What is not as it must be when nothing is broken and nobody asks.
    var unrest: String? { self.clusters.lazy.compactMap(\.unrest).first }

    /// An entry that was served after its time, if there was one.
    var overdue: String? { self.clusters.lazy.compactMap(\.witness.overdue).first }

    /// Whether a client's request goes through a cache, which then deals with it.
    private func takes(_ pending: Clients.Pending) -> Bool {
        guard let cluster = self.clusters.first(where: { $0.plan.region == pending.drawn.region }),
            CacheRequest.tablesWithPuts(of: pending.operation) != nil,
            !self.errands.random.chance(self.plan.aroundPercent, outOf: 100)
        else { return false }
        let living = cluster.living
        guard !living.isEmpty else {
            self.clients.finish(pending.id, .refused("ConnectionRefused"))
            return true
        }
        let schemas = [RequestForms.table: self.clients.plan.table.schema]
        let place = self.errands.random.one(of: living)
        cluster.serve(CacheRequest(pending.operation, schemas: schemas), at: place) {
            [unowned self] reply in self.answer(pending, reply)
        }
        return true
    }

    private func answer(_ pending: Clients.Pending, _ reply: CacheReply) {
        let ids = [pending.id] + pending.parts.map(\.id)
        switch reply.source {
        case .hit: self.hits.formUnion(ids)
        case .miss: self.misses.formUnion(ids)
        case .pass: break
        }
        switch reply.outcome {
        case .success(let response):
            self.clients.answered(pending.id, .success(response, reply.note))
        case .failure(let error) where error.kind == .serviceUnavailable:
            self.clients.finish(pending.id, .refused("ServiceUnavailableException"))
        case .failure(let error): self.clients.answered(pending.id, .failure(error))
        }
    }

    /// The history as the database saw it: what caches were told, in the place of what they told.
    func uncached(_ history: History) -> History {
        var history = history
        let isCached = { (id: UInt64) in self.hits.contains(id) || self.misses.contains(id) }
        history.events.removeAll { event in
            switch event {
            case .ok(let completion): isCached(completion.id)
            case .row(let row): isCached(row.id)
            case .page(let end): isCached(end.id)
            default: false
            }
        }
        for cluster in self.clusters {
            cluster.witness.record(into: &history, region: RegionRank(cluster.plan.region))
        }
        return history
    }
}

extension Run {
    /// Everything is healed: what caches still had under way may land, before regions are compared.
    func settleCaches() {
        guard let caches = self.caches else { return }
        _ = self.wait(self.scenario.patience) { caches.unrest == nil }
        if !self.isBroken, let text = caches.unrest { self.fail(.cache, text) }
    }
}
