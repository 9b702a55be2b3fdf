import DynamoAPI
import PartitionStore
import Primitives

/// These types describe the progress of a transaction and of its participants.
extension TransactWriteCoordinator {
    enum Phase: Equatable {
        case checkingToken, preparing, deciding, committing, cancelling, over
    }

    /// The state of a part in the current phase.
    enum ParticipantState: Equatable {
        case unsent, sent
        /// The partition has placed its write intents.
        case prepared
        /// The partition has placed no intents and never will.
        case rejected
        /// The partition may have placed intents, or may still do so.
        case unknown
        case done

        var isOpen: Bool { self == .unsent || self == .sent }
    }

    struct Participant {
        let partition: PartitionID
        let table: TableID
        let positions: [Int]
        var progress = ParticipantState.unsent
    }

    /// The reason why this attempt does not commit.
    enum AbortReason {
        case error(ServiceError)
        /// Another request with the same token is in flight.
        case running
        /// The request repeats a committed transaction.
        case repeated(IdempotencyTokenRecord)
        /// A partition is being split or merged, so the request restarts with its children.
        case moved
    }
}
