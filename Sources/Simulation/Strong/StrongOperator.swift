import History
import NodeCore
import Primitives
import Service

/// Who makes the table strong, and dissolves it while clients ask.
final class StrongOperator {
    static let milestone: UInt32 = 32

    let errands: Errands
    var quorum = QuorumWatch()
    private let plan: StrongPlan
    private let clients: Clients
    private var world: World { self.errands.world }

    init(_ plan: StrongPlan, _ clients: Clients, seed: UInt64) {
        self.plan = plan
        self.clients = clients
        self.errands = Errands(clients.world, clients, seed: seed, milestone: Self.milestone)
        clients.isStrong = true
    }

    /// What the first region is asked, when it has the table and no items.
    var founding: Service.Operation {
        var request = self.request(ReplicaUpdate.create)
        request.consistency = .strong
        return .table(.update(request))
    }

    private func request(_ update: (String) -> ReplicaUpdate) -> UpdateTableRequest {
        let names = self.world.plan.regions.map(\.name)
        var request = UpdateTableRequest(table: RequestForms.table)
        request.replicas = self.plan.holders.dropFirst().map { update(names[$0]) }
        request.witness = self.plan.witness.map { update(names[$0]) }
        return request
    }

    /// Clients begin, and are to ask for so long while things break.
    func start(for duration: Nanoseconds) {
        if let table = self.clients.history?.names.table(RequestForms.table) {
            for region in self.plan.holders.dropFirst().map(RegionRank.init) {
                let time = self.world.now.nanoseconds
                let birth = TableBirth(table, in: region, from: 0, isStrong: true, time: time)
                self.clients.history?.append(.table(birth))
            }
        }
        guard let end = self.plan.dissolvesAt else { return }
        self.errands.after(min(end, duration)) { [unowned self] in
            self.clients.leaving = Array(1..<StrongPlan.regionCount)
            self.dissolve()
        }
    }

    /// Asks again and again: an answer may be lost, and an index that is being made comes first.
    private func dissolve() {
        guard !self.isDissolved else { return }
        let operation = Service.Operation.table(.update(self.request(ReplicaUpdate.delete)))
        self.errands.ask(operation, in: 0) { [unowned self] _ in
            self.errands.after(.milliseconds(300)) { [unowned self] in self.dissolve() }
        }
    }

    private var isDissolved: Bool {
        self.world.machines(in: 0).allSatisfy { machine in
            let tables = machine.process?.loop.node.status(now: self.world.uptime).tables ?? []
            return tables.contains {
                $0.name == RequestForms.table && $0.replicas.count <= 1 && $0.status == "ACTIVE"
            }
        }
    }

    /// What is wrong once everything was healed, beside the items of those who hold them.
    var fault: String? {
        let dissolves = self.plan.dissolvesAt != nil
        if dissolves, !self.isDissolved { return "the table is not dissolved" }
        for region in 1..<StrongPlan.regionCount where dissolves || region == self.plan.witness {
            for machine in self.world.machines(in: region)
            where !self.world.versions(on: machine).isEmpty {
                return "\(self.world.name(machine.index)) holds items, and is to hold none"
            }
        }
        return nil
    }
}
