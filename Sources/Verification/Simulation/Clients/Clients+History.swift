import GlobalReplication
import History
import Primitives

/// Records history events at the current time.
extension Clients {
    /// Records the invocation of an operation on one item, alone or as part of a request.
    func recordInvocation(
        _ operation: OperationKind,
        of part: Part,
        _ pending: PendingRequest,
        condition: WriteCondition = .none,
        isConsistent: Bool,
        transaction: UInt64? = nil
    ) {
        guard self.history != nil else { return }
        let invocation = Invocation(
            id: part.id,
            client: self.number(of: pending),
            region: RegionRank(pending.drawn.region),
            operation: operation,
            key: self.keyName(part.key),
            write: operation.isWrite ? self.writeName(part.id) : nil,
            condition: condition,
            isConsistent: isConsistent,
            transaction: transaction,
            time: self.world.now.nanoseconds
        )
        self.history!.append(.invoke(invocation))
    }

    func recordSuccess(of id: UInt64, _ write: @autoclosure () -> ObservedValue) {
        guard self.history != nil else { return }
        let completion = Completion(id: id, write: write(), time: self.world.now.nanoseconds)
        self.history!.append(.ok(completion))
    }

    func recordRejection(of id: UInt64, _ error: String, saw previous: ObservedValue = .unknown) {
        guard let text = self.history?.names.text(error) else { return }
        let now = self.world.now.nanoseconds
        self.history!.append(.fail(FailedOperation(id: id, error: text, previous: previous, time: now)))
    }

    func recordUnknownOutcome(of id: UInt64, _ error: String) {
        guard let text = self.history?.names.text(error) else { return }
        let now = self.world.now.nanoseconds
        self.history!.append(.info(IndeterminateOperation(id: id, error: text, time: now)))
    }

    // MARK: Names, where there is a history

    func writeName(_ id: UInt64) -> WriteName {
        self.history!.names.write(WorkloadRequestBuilder.writeName(id))
    }

    func keyName(text: [UInt8]) -> KeyName {
        self.history!.names.key(text, table: WorkloadRequestBuilder.tableBytes)
    }

    func keyName(stored key: [UInt8]) -> KeyName {
        self.keyName(text: self.builder.keyName(stored: key))
    }

    func observed(_ write: [UInt8]?) -> ObservedValue {
        write.map { .write(self.history!.names.write($0)) } ?? .nothing
    }
}

extension HistoryTimestamp {
    init(_ timestamp: HybridTimestamp) { self.init(timestamp.time, timestamp.region.rank) }
}
