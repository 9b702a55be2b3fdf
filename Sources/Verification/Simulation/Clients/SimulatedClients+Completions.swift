import DynamoAPI
import History
import PartitionStore
import Primitives

// These methods record successes and failed conditions in the history.
extension SimulatedClients {
    func recordCompletion(
        of pending: PendingRequest,
        response: OperationResponse,
        note: ItemVersionInfo?
    ) {
        guard self.history != nil else { return }
        var completion = SuccessfulOperation(id: pending.id, time: self.world.now.nanoseconds)
        completion.timestamp = note?.timestamp.map { HistoryTimestamp($0) }
        if pending.generated.kind.isGet {
            if case .getItem(let reply) = response {
                completion.write = self.observedValue(writeID: reply.item?.writeID)
            } else if case .statement(.page(let page)) = response {
                completion.write = self.observedValue(writeID: page.items.first?.writeID)
            }
        } else {
            completion.write = .write(self.internWriteID(pending.id))
            completion.previous =
                note.map { self.observedValue(writeID: $0.previousWrite) } ?? .unknown
        }
        if let name = completion.write.name {
            self.lastSeenWrites[pending.generated.region][pending.generated.key] =
                pending.generated.kind == .delete ? nil : name
        }
        self.history!.append(.ok(completion))
    }

    func recordConditionFailure(_ part: RequestItem, in region: Int, version note: ItemVersionInfo?)
    {
        guard self.history != nil else { return }
        let previous = note.map { self.observedValue(writeID: $0.previousWrite) }
        if let previous { self.lastSeenWrites[region][part.key] = previous.name }
        self.recordRejection(
            of: part.id,
            error: FailedOperation.conditionFailed,
            saw: previous ?? .unknown
        )
    }
}
