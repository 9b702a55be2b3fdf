import DataModel
import DynamoAPI
import NodeCore
import Primitives

/// Clients that write vectors to a global table and search them while faults occur.
///
/// ``VectorModel`` judges every result. After all faults are healed, each index in each region
/// must come to return exactly the closest items of that region's table.
final class VectorClients {
    private static let requestsMax = 16

    /// The regions that have a replica.
    let regions: Range<Int>
    private let world: World
    private let clients: Clients
    private var random: SplitMix64
    private var isStopped = false
    private var inFlight = 0
    private var writes = 0
    private var isIndexAdded = false
    /// The indexes that have not yet matched their table at the end.
    private var unverified: [(region: Int, index: VectorModel.Index)]
    /// The searches that returned at least one result and were judged.
    private(set) var searches = 0
    /// The first wrong response.
    private(set) var error: String?
    /// The latest reason why an index did not match its table at the end.
    private(set) var difference = "requests keep failing"

    init(_ clients: Clients, seed: UInt64) {
        self.world = clients.world
        self.clients = clients
        self.random = SplitMix64(seed: seed ^ 0x7EC7_0125)
        self.regions = clients.world.plan.regions.indices.prefix(2)
        self.unverified = self.regions.flatMap { region in
            VectorModel.Index.allCases.map { (region, $0) }
        }
    }

    func start() {
        self.world.after(1 + self.random.below(.milliseconds(20))) { [unowned self] in
            guard !self.isStopped else { return }
            if self.inFlight < Self.requestsMax { self.step() }
            self.start()
        }
    }

    func stop() { self.isStopped = true }

    func randomFingerprint() -> UInt64 { self.random.next() }

    private func step() {
        let region = self.random.number(below: self.regions.count)
        switch self.random.number(below: 20) {
        case 0 where !self.isIndexAdded && self.writes > 40: self.addIndex()
        case ..<12:
            self.writes += 1
            let isDelete = self.random.chance(1, outOf: 6)
            self.send(VectorModel.request(write: self.writes, isDelete: isDelete), to: region) {
                [unowned self] in self.rejectValidationError($0)
            }
        default:
            let index = self.random.one(of: VectorModel.Index.allCases)
            self.search(index, in: region, stored: nil) { [unowned self] error in
                self.error = self.error ?? error
            }
        }
    }

    private func send(
        _ operation: DynamoAPI.Operation,
        to region: Int,
        _ done: @escaping (OperationOutcome) -> Void
    ) {
        self.inFlight += 1
        let machine = self.random.one(of: self.world.machines(in: region))
        self.clients.sendAdminRequest(operation, at: machine) { [unowned self] response in
            self.inFlight -= 1
            done(response)
        }
    }

    private func rejectValidationError(_ response: OperationOutcome) {
        guard case .failure(let error) = response, error.kind == .validation else { return }
        self.error = self.error ?? "a valid request on vectors was rejected: \(error.message)"
    }

    private func addIndex() {
        self.send(VectorModel.addition, to: 0) { [unowned self] response in
            switch response {
            case .success: self.isIndexAdded = true
            // An earlier request without a response has created it.
            case .failure(let error) where error.kind == .validation: self.isIndexAdded = true
            default: break
            }
        }
    }

    /// Sends a random search, and passes the model's verdict to `judged` if it succeeds.
    private func search(
        _ index: VectorModel.Index,
        in region: Int,
        stored: [Int]?,
        _ judged: @escaping (String?) -> Void
    ) {
        var search = VectorModel.Search(index, &self.random)
        // Half of the final searches compare all entries.
        if stored != nil, self.random.chance(1, outOf: 2) { search.topK = 100 }
        self.send(VectorModel.request(search), to: region) { [unowned self] response in
            guard case .success(.preencoded(let body), _) = response else {
                // The added index is missing or backfilling for a while.
                if index != .dot { self.rejectValidationError(response) }
                return
            }
            if body.contains(UInt8(ascii: "N")) { self.searches += 1 }
            let location = "vector index \(index) in \(self.world.plan.regions[region].name): "
            judged(VectorModel.error(in: body, of: search, stored: stored).map { location + $0 })
        }
    }

    // MARK: Final comparison

    /// Advances the final comparison, and returns whether every index has matched its table.
    func isVerified() -> Bool {
        guard self.inFlight == 0 else { return false }
        guard self.isIndexAdded else {
            self.addIndex()
            return false
        }
        guard let (region, index) = self.unverified.last else { return true }
        self.scan(region, after: nil, []) { [unowned self] stored in
            var passesLeft = 8
            for _ in 0..<passesLeft {
                self.search(index, in: region, stored: stored) { [unowned self] error in
                    if let error { self.difference = error } else { passesLeft -= 1 }
                    if passesLeft == 0 { self.unverified.removeLast() }
                }
            }
        }
        return false
    }

    /// Passes the writes that a region's table holds to `done`, unless a page fails.
    private func scan(
        _ region: Int,
        after: Item?,
        _ found: [Int],
        _ done: @escaping ([Int]) -> Void
    ) {
        var request = ScanRequest(table: VectorModel.table)
        (request.consistentRead, request.exclusiveStartKey) = (true, after)
        self.send(.scan(request), to: region) { [unowned self] response in
            guard case .success(.page(let page), _) = response else { return }
            let all = found + (page.items ?? []).compactMap { $0[Array("n".utf8)]?.number?.int }
            guard let last = page.lastEvaluatedKey else { return done(all) }
            self.scan(region, after: last, all, done)
        }
    }
}

extension SimulationRun {
    /// Creates the vector workload's table and its replica.
    func createVectorTable() {
        guard let vectors = self.vectors else { return }
        let table = VectorModel.table
        for region in vectors.regions where !self.hasFailed {
            var request = UpdateTableRequest(table: table)
            request.replicas = [.create(region: self.world.plan.regions[region].name)]
            self.sendUntilSuccess(region == 0 ? VectorModel.creation : .table(.update(request)), in: 0)
            self.require(within: .seconds(60), or: "the table of vectors was not created") {
                self.world.isActive(table, in: 0) && self.world.isActive(table, in: region)
            }
        }
    }

    /// Requires that every vector index comes to match its table.
    func verifyVectors() {
        guard let vectors = self.vectors,
            !self.wait(self.scenario.livenessTimeout, every: .milliseconds(100), until: vectors.isVerified)
        else { return }
        self.fail(.index, "searches do not match the table of vectors: \(vectors.difference)")
    }
}
