import DataModel
import DynamoAPI
import NodeCore
import Primitives

/// Clients that write vectors to a global table and search them while faults occur.
///
/// ``VectorSearchOracle`` judges every result. After all faults are healed, each index in each
/// region must come to return exactly the closest items of that region's table.
final class VectorSearchWorkload {
    private static let requestsMax = 16

    /// The regions that have a replica.
    let regions: Range<Int>
    private let world: SimulatedCluster
    private let clients: SimulatedClients
    private var random: SplitMix64
    private var isStopped = false
    private var inFlight = 0
    private var writes = 0
    private var isIndexAdded = false
    /// The indexes that have not yet matched their table at the end.
    private var unverified: [(region: Int, index: VectorSearchOracle.Index)]
    /// The searches that returned at least one result and were judged.
    private(set) var searches = 0
    /// The first wrong response.
    private(set) var error: String?
    /// The latest reason why an index did not match its table at the end.
    private(set) var difference = "requests keep failing"

    init(_ clients: SimulatedClients, seed: UInt64) {
        self.world = clients.world
        self.clients = clients
        self.random = SplitMix64(seed: seed ^ 0x7EC7_0125)
        self.regions = clients.world.plan.regions.indices.prefix(2)
        self.unverified = self.regions.flatMap { region in
            VectorSearchOracle.Index.allCases.map { (region, $0) }
        }
    }

    func start() {
        self.world.schedule(after: 1 + self.random.next(below: .milliseconds(20))) {
            [unowned self] in
            guard !self.isStopped else { return }
            if self.inFlight < Self.requestsMax { self.sendRandomRequest() }
            self.start()
        }
    }

    func stop() { self.isStopped = true }

    func rngChecksum() -> UInt64 { self.random.next() }

    private func sendRandomRequest() {
        let region = self.random.nextInt(below: self.regions.count)
        switch self.random.nextInt(below: 20) {
        case 0 where !self.isIndexAdded && self.writes > 40: self.addIndex()
        case ..<12:
            self.writes += 1
            let isDelete = self.random.randomBool(1, outOf: 6)
            self.sendRequest(
                VectorSearchOracle.makeWriteRequest(write: self.writes, isDelete: isDelete),
                to: region
            ) {
                [unowned self] in self.failOnValidationError($0)
            }
        default:
            let index = self.random.pick(from: VectorSearchOracle.Index.allCases)
            self.searchAndVerify(index, in: region, stored: nil) { [unowned self] error in
                self.error = self.error ?? error
            }
        }
    }

    private func sendRequest(
        _ operation: DynamoAPI.Operation,
        to region: Int,
        _ done: @escaping (OperationOutcome) -> Void
    ) {
        self.inFlight += 1
        let machine = self.random.pick(from: self.world.machines(in: region))
        self.clients.sendAdminRequest(operation, at: machine) { [unowned self] response in
            self.inFlight -= 1
            done(response)
        }
    }

    private func failOnValidationError(_ response: OperationOutcome) {
        guard case .failure(let error) = response, error.kind == .validation else { return }
        self.error = self.error ?? "a valid request on vectors was rejected: \(error.message)"
    }

    private func addIndex() {
        self.sendRequest(VectorSearchOracle.addIndexRequest, to: 0) { [unowned self] response in
            switch response {
            case .success: self.isIndexAdded = true
            // An earlier request without a response has created it.
            case .failure(let error) where error.kind == .validation: self.isIndexAdded = true
            default: break
            }
        }
    }

    /// Sends a random search, and passes the model's verdict to `judged` if it succeeds.
    private func searchAndVerify(
        _ index: VectorSearchOracle.Index,
        in region: Int,
        stored: [Int]?,
        _ judged: @escaping (String?) -> Void
    ) {
        var search = VectorSearchOracle.Search(index, &self.random)
        // Half of the final searches compare all entries.
        if stored != nil, self.random.randomBool(1, outOf: 2) { search.topK = 100 }
        self.sendRequest(VectorSearchOracle.makeSearchRequest(search), to: region) {
            [unowned self] response in
            guard case .success(.preencoded(let body), _) = response else {
                // The added index is missing or backfilling for a while.
                if index != .dot { self.failOnValidationError(response) }
                return
            }
            if body.contains(UInt8(ascii: "N")) { self.searches += 1 }
            let location = "vector index \(index) in \(self.world.plan.regions[region].name): "
            judged(
                VectorSearchOracle.checkResults(in: body, of: search, stored: stored).map {
                    location + $0
                }
            )
        }
    }

    // MARK: Final comparison

    /// Advances the final comparison, and returns whether every index has matched its table.
    func pollFinalVerification() -> Bool {
        guard self.inFlight == 0 else { return false }
        guard self.isIndexAdded else {
            self.addIndex()
            return false
        }
        guard let (region, index) = self.unverified.last else { return true }
        self.scanTable(in: region, after: nil, found: []) { [unowned self] stored in
            var passesLeft = 8
            for _ in 0..<passesLeft {
                self.searchAndVerify(index, in: region, stored: stored) { [unowned self] error in
                    if let error { self.difference = error } else { passesLeft -= 1 }
                    if passesLeft == 0 { self.unverified.removeLast() }
                }
            }
        }
        return false
    }

    /// Passes the writes that a region's table holds to `done`, unless a page fails.
    private func scanTable(
        in region: Int,
        after: Item?,
        found: [Int],
        _ done: @escaping ([Int]) -> Void
    ) {
        var request = ScanRequest(table: VectorSearchOracle.table)
        (request.consistentRead, request.exclusiveStartKey) = (true, after)
        self.sendRequest(.scan(request), to: region) { [unowned self] response in
            guard case .success(.page(let page), _) = response else { return }
            let all = found + (page.items ?? []).compactMap { $0[Array("n".utf8)]?.number?.int }
            guard let last = page.lastEvaluatedKey else { return done(all) }
            self.scanTable(in: region, after: last, found: all, done)
        }
    }
}

extension SimulationRun {
    /// Creates the vector workload's table and its replica.
    func createVectorTable() {
        guard let vectors = self.vectors else { return }
        let table = VectorSearchOracle.table
        for region in vectors.regions where !self.hasFailed {
            var request = UpdateTableRequest(table: table)
            request.replicas = [.create(region: self.world.plan.regions[region].name)]
            self.sendUntilSuccess(
                region == 0 ? VectorSearchOracle.createTableRequest : .table(.update(request)),
                in: 0
            )
            self.waitOrFail(within: .seconds(60), message: "the table of vectors was not created") {
                self.world.isTableActive(table, in: 0)
                    && self.world.isTableActive(table, in: region)
            }
        }
    }

    /// Requires that every vector index comes to match its table.
    func verifyVectorIndexes() {
        guard let vectors = self.vectors,
            !self.wait(
                self.scenario.livenessTimeout,
                every: .milliseconds(100),
                until: vectors.pollFinalVerification
            )
        else { return }
        self.recordFailure(
            .index,
            "searches do not match the table of vectors: \(vectors.difference)"
        )
    }
}
