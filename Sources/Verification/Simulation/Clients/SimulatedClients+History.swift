import GlobalReplication
import History
import Primitives

/// Records history events at the current time.
extension SimulatedClients {
    /// Records the invocation of an operation on one item, alone or as part of a request.
    func recordInvocation(
        _ operation: OperationKind,
        of part: RequestItem,
        _ pending: PendingRequest,
        condition: WriteCondition = .none,
        isConsistent: Bool,
        transaction: UInt64? = nil
    ) {
        guard self.history != nil else { return }
        let invocation = OperationInvocation(
            id: part.id,
            client: self.clientID(of: pending),
            region: RegionRank(pending.generated.region),
            operation: operation,
            key: self.internedKey(part.key),
            write: operation.isWrite ? self.internWriteID(part.id) : nil,
            condition: condition,
            isConsistent: isConsistent,
            transaction: transaction,
            time: self.world.now.nanoseconds
        )
        self.history!.append(.invoke(invocation))
    }

    func recordSuccess(of id: UInt64, value write: @autoclosure () -> ObservedValue) {
        guard self.history != nil else { return }
        let completion = SuccessfulOperation(
            id: id,
            write: write(),
            time: self.world.now.nanoseconds
        )
        self.history!.append(.ok(completion))
    }

    func recordRejection(of id: UInt64, error: String, saw previous: ObservedValue = .unknown) {
        guard let text = self.history?.names.internString(error) else { return }
        let now = self.world.now.nanoseconds
        self.history!.append(
            .fail(FailedOperation(id: id, error: text, previous: previous, time: now))
        )
    }

    func recordUnknownOutcome(of id: UInt64, error: String) {
        guard let text = self.history?.names.internString(error) else { return }
        let now = self.world.now.nanoseconds
        self.history!.append(.info(IndeterminateOperation(id: id, error: text, time: now)))
    }

    // MARK: Names, where there is a history

    func internWriteID(_ id: UInt64) -> InternedWriteID {
        self.history!.names.internWrite(WorkloadRequestBuilder.makeWriteID(id))
    }

    func internKey(text: [UInt8]) -> InternedKey {
        self.history!.names.internKey(text, table: WorkloadRequestBuilder.tableBytes)
    }

    func internKey(stored key: [UInt8]) -> InternedKey {
        self.internKey(text: self.builder.keyTextForHistory(stored: key))
    }

    func observedValue(writeID write: [UInt8]?) -> ObservedValue {
        write.map { .write(self.history!.names.internWrite($0)) } ?? .nothing
    }
}

extension HistoryTimestamp {
    init(_ timestamp: HybridTimestamp) { self.init(timestamp.time, timestamp.region.rank) }
}
