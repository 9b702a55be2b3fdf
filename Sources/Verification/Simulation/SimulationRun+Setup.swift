import DynamoAPI
import NodeCore
import Primitives

/// Creates the tables before clients start.
extension SimulationRun {
    func setUpTables() {
        let regions = self.world.plan.regions.indices
        let table = WorkloadRequestBuilder.table
        self.createTable()
        guard !self.hasFailed else { return }
        if let strong = self.strong { self.sendUntilSuccess(strong.addReplicasRequest, in: 0) }
        let holders = self.scenario.initialRegions
        for region in holders.dropFirst() {
            var request = UpdateTableRequest(table: table)
            request.replicas = [.create(region: self.world.plan.regions[region].name)]
            if self.strong == nil { self.sendUntilSuccess(.table(.update(request)), in: 0) }
            let complaint = "region \(region) does not join the table"
            let isThere = self.waitOrFail(within: .seconds(60), message: complaint) {
                self.world.isTableActive(table, in: 0)
                    && self.world.isTableActive(table, in: region)
            }
            guard isThere else { return }
        }
        for region in holders where self.scenario.workload.table.hasTrigger(in: region) {
            self.createTrigger(in: region)
        }
        for region in holders { self.enableKinesis(region) }
        self.setUpBankWorkload()
        self.createVectorTable()
        self.setUpLifecycleWorkload()
        if self.scenario.churn?.keepsReceipts == true {
            for region in regions {
                self.sendUntilSuccess(TransactionAtomicityMonitor.setup, in: region)
            }
        }
        self.waitOrFail(
            within: .seconds(30),
            message: "not every partition has a leader after the setup"
        ) {
            holders.allSatisfy { self.world.isTableAvailable(table, in: $0) }
        }
    }

    private func setUpBankWorkload() {
        guard let bank = self.bank, let region = self.scenario.bank?.region else { return }
        for operation in bank.setup { self.sendUntilSuccess(operation, in: region) }
        let isMade = self.waitOrFail(
            within: .seconds(30),
            message: "the bank's tables were not created"
        ) {
            BankWorkload.tables.allSatisfy {
                self.world.isTableActive($0, in: region)
                    && self.world.isTableAvailable($0, in: region)
            }
        }
        guard isMade else { return }
        for operation in bank.deposits { self.sendUntilSuccess(operation, in: region) }
    }

    /// Repeats an operation of the setup until it succeeds.
    func sendUntilSuccess(_ operation: DynamoAPI.Operation, in region: Int) {
        let machine = self.world.machines(in: region)[0]
        for _ in 0..<200 {
            var outcome: OperationOutcome?
            self.clients.sendAdminRequest(operation, at: machine) { outcome = $0 }
            _ = self.wait(.seconds(10), every: .milliseconds(2)) { outcome != nil }
            if case .success? = outcome { return }
            if case .failure(let error)? = outcome, error.kind == .resourceInUse { return }
            self.advanceTime(by: .milliseconds(50))
        }
        self.recordFailure(.liveness, "setup requests keep failing")
    }
}
