import GlobalReplication
import History
import Primitives

/// Lines of the history, at the present time.
extension Clients {
    /// An item is asked for, alone or as a part of a request.
    func recordInvocation(
        _ operation: OperationKind,
        of part: Part,
        _ pending: Pending,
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

    func recordSuccess(of id: UInt64, _ write: @autoclosure () -> Observed) {
        guard self.history != nil else { return }
        let completion = Completion(id: id, write: write(), time: self.world.now.nanoseconds)
        self.history!.append(.ok(completion))
    }

    func recordRefusal(of id: UInt64, _ error: String, saw previous: Observed = .unknown) {
        guard let text = self.history?.names.text(error) else { return }
        let now = self.world.now.nanoseconds
        self.history!.append(.fail(Refusal(id: id, error: text, previous: previous, time: now)))
    }

    func recordDoubt(of id: UInt64, _ error: String) {
        guard let text = self.history?.names.text(error) else { return }
        let now = self.world.now.nanoseconds
        self.history!.append(.info(Doubt(id: id, error: text, time: now)))
    }

    // MARK: Names, where there is a history

    func writeName(_ id: UInt64) -> WriteName {
        self.history!.names.write(RequestForms.writeName(id))
    }

    func keyName(text: [UInt8]) -> KeyName {
        self.history!.names.key(text, table: RequestForms.tableBytes)
    }

    func keyName(stored key: [UInt8]) -> KeyName {
        self.keyName(text: self.forms.keyName(stored: key))
    }

    func observed(_ write: [UInt8]?) -> Observed {
        write.map { .write(self.history!.names.write($0)) } ?? .nothing
    }
}

extension HistoryStamp {
    init(_ stamp: Stamp) { self.init(stamp.time, stamp.region.rank) }
}
