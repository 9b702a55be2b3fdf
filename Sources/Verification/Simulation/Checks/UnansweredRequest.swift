import DynamoAPI
import Primitives

/// A client's request that a node has received and must respond to within a limit.
///
/// The limit applies under every fault, and also after the client has given up. Only time in which
/// the node's event loop can run counts, so a frozen process or a blocked disk stops the clock.
struct UnansweredRequest {
    /// The sum of a node's timeouts for a leader, an MRSC quorum, a commit and the global indexes.
    static let itemLimit: Nanoseconds = .seconds(15)
    /// The limit for operations with many steps, which is the shortest read timeout of the SDKs.
    static let multiStepLimit: Nanoseconds = .seconds(30)

    let number: UInt64
    let limit: Nanoseconds
    var waited: Nanoseconds = 0

    init(_ operation: DynamoAPI.Operation, number: UInt64) {
        self.number = number
        switch operation {
        case .write, .getItem, .batchGetItem, .batchWriteItem, .transactGetItems,
            .transactWriteItems, .stream, .load, .immediate:
            self.limit = Self.itemLimit
        case .table, .query, .scan, .searchVectors, .statement: self.limit = Self.multiStepLimit
        }
    }
}

extension SimulatedCluster {
    /// Adds `span` to the waiting times on running nodes, and records the first overdue request.
    func checkResponseTimes(after span: Nanoseconds) {
        for machine in self.machines where machine.isRunnable && !machine.isSuspended {
            for index in machine.requests.indices { machine.requests[index].waited += span }
            guard self.overdueRequest == nil,
                let request = machine.requests.first(where: { $0.waited > $0.limit })
            else { continue }
            self.overdueRequest =
                "a request got no response within \(request.limit.seconds): "
                + "number \(request.number) at \(self.nodeName(machine.index))"
        }
    }
}

extension SimulationRun {
    /// Waits for the requests in flight, so that a run cannot end before a lost one is overdue.
    func waitForResponses() {
        let machines = self.world.machines
        guard !self.hasFailed, let last = machines.flatMap(\.requests).map(\.number).max() else {
            return
        }
        let isDone = self.wait(2 * UnansweredRequest.multiStepLimit) {
            machines.allSatisfy { $0.requests.allSatisfy { $0.number > last } }
        }
        if !isDone, !self.hasFailed {
            self.recordFailure(.liveness, "a request got no response after the faults were healed")
        }
    }
}
