import DynamoAPI
import NodeCore
import Primitives
import RequestFaults

/// The simulated gateway: endpoint faults and the choice of a node.
extension SimulatedClients {
    /// A write that executes although its client gets no response.
    struct DelayedWrite {
        enum State {
            /// It waits for the end of a slow endpoint's delay.
            case delayed
            /// It waits for the end of a silence.
            case held
            /// The silence has ended, and it waits for a healthy node.
            case released
        }

        var region: Int
        var operation: DynamoAPI.Operation
        var state: State
    }

    /// The limit of the real gateway.
    private static let lateWritesMax = 4_096
    private static let healthPollInterval: Nanoseconds = .milliseconds(50)

    /// Handles a request that has reached its region's gateway, or the end of its delay there.
    func dispatchRequest(_ number: UInt64) {
        let wasDelayed = !self.delayed.isEmpty && self.delayed.remove(number) != nil
        guard let pending = self.pending[number] else { return self.deliverDelayedWrite(number) }
        // The final queries bypass caches, because they compare the regions' contents.
        if let detour = self.cacheInterceptor, !self.isRunningFinalQueries, !wasDelayed,
            detour(pending)
        {
            return
        }
        let region = pending.generated.region
        switch self.endpointFaults[region] {
        case .silent: break
        case .holding: self.holdWriteDuringOutage(pending.operation, as: number, in: region)
        case .reject: self.finishRequest(number, outcome: .refused("ConnectionRefused"))
        case .errors: self.finishRequest(number, outcome: .refused("ServiceUnavailableException"))
        case .slow(let latency) where !wasDelayed: self.delayRequest(number, by: latency)
        case .slow, nil:
            if self.requestFaults?.interceptRequest(pending) != true {
                self.forwardToNode(pending.operation, of: pending)
            }
        }
    }

    /// Sends a client's request to a node; `stale` makes the node read an earlier state.
    func forwardToNode(
        _ operation: DynamoAPI.Operation,
        of pending: PendingRequest,
        stale: RequestFaultEffect? = nil
    ) {
        if !self.sendToNextNode(
            operation,
            id: pending.id,
            in: pending.generated.region,
            stale: stale
        ) {
            self.finishRequest(pending.id, outcome: .refused("ServiceUnavailable"))
        }
    }

    /// Dispatches a request again later; a write then executes even if its client has timed out.
    func delayRequest(_ number: UInt64, by latency: Nanoseconds) {
        self.delayed.insert(number)
        self.scheduleEvent(.request, request: number, after: latency)
    }

    /// Executes a write after a span, by the end of which its client must have given up.
    func delayWritePastTimeout(_ pending: PendingRequest, by span: Nanoseconds) {
        let write = DelayedWrite(
            region: pending.generated.region,
            operation: pending.operation,
            state: .delayed
        )
        self.storeDelayedWrite(write, as: pending.id)
        self.scheduleEvent(.request, request: pending.id, after: span)
    }

    /// Replaces the fault of a region's endpoint.
    func setEndpointFault(of region: Int, to fault: SimulatedEndpointFault?) {
        self.endpointFaults[region] = fault
        guard fault != .silent, fault != .holding else { return }
        for (number, write) in self.delayedWrites.sorted(by: { $0.key < $1.key })
        where write.region == region {
            if fault == .reject {
                self.delayedWrites[number] = nil
            } else if write.state == .held {
                self.delayedWrites[number]?.state = .released
                // The gateway closes the connections that it has kept waiting.
                self.finishRequest(number, outcome: .unknown("Abandoned"))
                self.scheduleEvent(.request, request: number, after: 0)
            }
        }
    }

    /// Keeps a write until the silence of its region's endpoint ends.
    func holdWriteDuringOutage(_ operation: DynamoAPI.Operation, as number: UInt64, in region: Int)
    {
        self.storeDelayedWrite(
            DelayedWrite(region: region, operation: operation, state: .held),
            as: number
        )
    }

    /// Keeps a write whose client times out while a slow endpoint delays it.
    func retainTimedOutWrite(_ number: UInt64) {
        guard self.delayed.contains(number), let pending = self.pending[number] else { return }
        let region = pending.generated.region
        self.storeDelayedWrite(
            DelayedWrite(region: region, operation: pending.operation, state: .delayed),
            as: number
        )
    }

    private func storeDelayedWrite(_ write: DelayedWrite, as number: UInt64) {
        switch write.operation {
        case .write, .batchWriteItem, .transactWriteItems, .statement:
            if self.delayedWrites.count < Self.lateWritesMax { self.delayedWrites[number] = write }
        case .getItem, .batchGetItem, .transactGetItems, .query, .scan, .table, .stream, .load,
            .immediate, .searchVectors:
            break
        }
    }

    private func deliverDelayedWrite(_ number: UInt64) {
        guard let write = self.delayedWrites.removeValue(forKey: number) else { return }
        switch self.endpointFaults[write.region] {
        case .reject, .errors: break
        case .silent where write.state == .delayed: break
        case .silent, .holding:
            self.holdWriteDuringOutage(write.operation, as: number, in: write.region)
        case .slow, nil:
            let machines = self.world.machines(in: write.region)
            let isHealthy = machines.contains { $0.isAlive && $0.reachability != .byFew }
            if write.state == .released, !isHealthy {
                self.delayedWrites[number] = write
                self.scheduleEvent(.request, request: number, after: Self.healthPollInterval)
            } else {
                _ = self.sendToNextNode(write.operation, id: number, in: write.region)
            }
        }
    }

    /// Sends a request to the region's next node; returns false if no node is running.
    private func sendToNextNode(
        _ operation: DynamoAPI.Operation,
        id number: UInt64,
        in region: Int,
        stale: RequestFaultEffect? = nil
    ) -> Bool {
        guard let machine = self.world.nextHealthyMachine(in: region) else { return false }
        machine.requests.append(UnansweredRequest(operation, number: number))
        let id = RequestID(number)
        let event: NodeEvent =
            if let stale { .staleRead(operation, id, stale) } else {
                .operation(operation, .client(id))
            }
        self.world.enqueue(event, to: machine)
        return true
    }
}
