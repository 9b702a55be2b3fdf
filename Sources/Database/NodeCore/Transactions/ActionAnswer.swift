import DataModel
import DynamoAPI
import Expressions
import GlobalReplication
import PartitionStore
import Primitives

/// What a leader found, as the coordinator and the client are told.
extension ActionAnswer {
    /// Of an action that is possible.
    init(_ outcome: WriteOutcome, of action: WriteRequest, _ table: TableDescriptor?) {
        self.init()
        self.cost = WriteCost(outcome)
        self.readUnits = outcome.readUnits
        if outcome.collectionBytes != nil, let schema = table?.schema {
            self.collectionKey = action.key.keyItem(schema).projected([schema.partitionKey.name])
        }
        let isWrite = if case .check = action.action { false } else { true }
        self.isChange =
            isWrite && table?.isGlobal == true && (outcome.newSize > 0 || outcome.oldSize > 0)
        self.note = VersionNote(
            stamp: outcome.stamp,
            write: isWrite ? outcome.new?.writeID : nil,
            previousStamp: outcome.previousStamp,
            previousWrite: outcome.old?.writeID
        )
    }

    /// Of an action that stood in the way, or beside one that did.
    init(_ verdict: ActionVerdict, to action: ItemWrite) {
        self.init()
        switch verdict {
        case .possible: break
        case .conditionFailed(let item, let stamp):
            self.reason = CancellationReason(
                .conditionalCheckFailed,
                ServiceError.conditionFailed(item: nil).message,
                item: action.terms.returnsItemOnConditionFailure ? item : nil
            )
            self.reason.note = VersionNote(previousStamp: stamp, previousWrite: item?.writeID)
        case .impossible(let error): self.take(error)
        }
    }

    private mutating func take(_ error: WriteError) {
        switch error {
        case .held(let holder):
            self.reason = .conflict
            self.holder = holder
        case .outrun: self.reason = .conflict
        case .tooManyMarks:
            self.reason = .init(
                .throttlingError,
                "Too many transactions are in progress; try again"
            )
        case .collectionTooLarge:
            self.reason = .init(
                .itemCollectionSizeLimitExceeded,
                ServiceError.collectionTooLarge.message
            )
        case .indexKey(let fault, _):
            self.reason = .init(.validationError, ServiceError(error).message)
            // A value of a type that no index key has cancels; an empty one cannot be asked for.
            if case .empty = fault.fault { self.refusesAll = true }
        case .expression(let mistake):
            self.reason = .init(.validationError, ServiceError(error).message)
            if mistake == UpdateExpression.tooLarge { self.refusesAll = true }
        case .shareTooLarge, .store, .itemTooLarge:
            self.reason = .init(.validationError, ServiceError(error).message)
        case .itemTooDeep:
            self.reason = .init(.validationError, ServiceError(error).message)
            self.refusesAll = true
        }
    }
}

extension [ActionAnswer] {
    /// What a refusal shows of stored items is bounded.
    mutating func leaveOutItems(beyond bytesMax: Int) {
        var bytes = 0
        for place in self.indices {
            bytes += self[place].reason.item?.size ?? 0
            if bytes > bytesMax { self[place].reason.item = nil }
        }
    }
}
