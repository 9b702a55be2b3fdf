import DynamoAPI
import NodeCore
import Primitives
import RequestFaults

/// The simulated gateway: endpoint faults and the choice of a node.
extension Clients {
    /// A write that executes although its client gets no response.
    struct LateWrite {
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
    func dispatch(_ number: UInt64) {
        let wasDelayed = !self.delayed.isEmpty && self.delayed.remove(number) != nil
        guard let pending = self.pending[number] else { return self.deliverLateWrite(number) }
        // The final queries bypass caches, because they compare the regions' contents.
        if let detour = self.cacheInterceptor, !self.isRunningFinalQueries, !wasDelayed, detour(pending) { return }
        let region = pending.drawn.region
        switch self.endpoints[region] {
        case .silent: break
        case .holding: self.holdWrite(pending.operation, as: number, in: region)
        case .reject: self.finish(number, .refused("ConnectionRefused"))
        case .errors: self.finish(number, .refused("ServiceUnavailableException"))
        case .slow(let latency) where !wasDelayed: self.delay(number, by: latency)
        case .slow, nil:
            if self.rules?.intercept(pending) != true { self.forward(pending.operation, of: pending) }
        }
    }

    /// Sends a client's request to a node; `stale` makes the node read an earlier state.
    func forward(_ operation: DynamoAPI.Operation, of pending: PendingRequest, stale: RequestEffect? = nil)
    {
        if !self.send(operation, as: pending.id, to: pending.drawn.region, stale: stale) {
            self.finish(pending.id, .refused("ServiceUnavailable"))
        }
    }

    /// Dispatches a request again later; a write then executes even if its client has timed out.
    func delay(_ number: UInt64, by latency: Nanoseconds) {
        self.delayed.insert(number)
        self.schedule(.request, number, after: latency)
    }

    /// Executes a write after a span, by the end of which its client must have given up.
    func postpone(_ pending: PendingRequest, by span: Nanoseconds) {
        let write = LateWrite(
            region: pending.drawn.region,
            operation: pending.operation,
            state: .delayed
        )
        self.storeLateWrite(write, as: pending.id)
        self.schedule(.request, pending.id, after: span)
    }

    /// Replaces the fault of a region's endpoint.
    func setEndpoint(of region: Int, to fault: SimulatedEndpointFault?) {
        self.endpoints[region] = fault
        guard fault != .silent, fault != .holding else { return }
        for (number, write) in self.lateWrites.sorted(by: { $0.key < $1.key })
        where write.region == region {
            if fault == .reject {
                self.lateWrites[number] = nil
            } else if write.state == .held {
                self.lateWrites[number]?.state = .released
                // The gateway closes the connections that it has kept waiting.
                self.finish(number, .unknown("Abandoned"))
                self.schedule(.request, number, after: 0)
            }
        }
    }

    /// Keeps a write until the silence of its region's endpoint ends.
    func holdWrite(_ operation: DynamoAPI.Operation, as number: UInt64, in region: Int) {
        self.storeLateWrite(LateWrite(region: region, operation: operation, state: .held), as: number)
    }

    /// Keeps a write whose client times out while a slow endpoint delays it.
    func keepIfDelayed(_ number: UInt64) {
        guard self.delayed.contains(number), let pending = self.pending[number] else { return }
        let region = pending.drawn.region
        self.storeLateWrite(
            LateWrite(region: region, operation: pending.operation, state: .delayed),
            as: number
        )
    }

    private func storeLateWrite(_ write: LateWrite, as number: UInt64) {
        switch write.operation {
        case .write, .batchWriteItem, .transactWriteItems, .statement:
            if self.lateWrites.count < Self.lateWritesMax { self.lateWrites[number] = write }
        case .getItem, .batchGetItem, .transactGetItems, .query, .scan, .table, .stream, .load,
            .immediate, .searchVectors:
            break
        }
    }

    private func deliverLateWrite(_ number: UInt64) {
        guard let write = self.lateWrites.removeValue(forKey: number) else { return }
        switch self.endpoints[write.region] {
        case .reject, .errors: break
        case .silent where write.state == .delayed: break
        case .silent, .holding: self.holdWrite(write.operation, as: number, in: write.region)
        case .slow, nil:
            let machines = self.world.machines(in: write.region)
            let isHealthy = machines.contains { $0.isAlive && $0.reachability != .byFew }
            if write.state == .released, !isHealthy {
                self.lateWrites[number] = write
                self.schedule(.request, number, after: Self.healthPollInterval)
            } else {
                _ = self.send(write.operation, as: number, to: write.region)
            }
        }
    }

    /// Sends a request to the region's next node; returns false if no node is running.
    private func send(
        _ operation: DynamoAPI.Operation,
        as number: UInt64,
        to region: Int,
        stale: RequestEffect? = nil
    ) -> Bool {
        guard let machine = self.world.nextMachine(of: region) else { return false }
        machine.requests.append(number)
        let id = RequestID(number)
        let event: Event =
            if let stale { .staleRead(operation, id, stale) } else {
                .operation(operation, .client(id))
            }
        self.world.enqueue(event, to: machine)
        return true
    }
}
