import DynamoAPI
import GlobalReplication
import PartitionStore
import Raft
import RaftGroups

/// What the leader of a partition says to work, and when that may be told.
struct WorkReply {
    enum Condition {
        case none
        /// An entry of its own has to be applied.
        case applied(LogIndex)
        /// It rests on what was proposed up to this entry, and on nobody else leading by then.
        case restsOn(UInt64)
    }

    var result: WorkResult
    var condition = Condition.none

    init(_ result: WorkResult, _ condition: Condition = .none) {
        self.result = result
        self.condition = condition
    }

    static let notLeader = WorkReply(.notLeader(hint: nil))
}

/// What keeps a leader from its work.
enum WorkFailure: Error {
    case store(StoreError)
    /// Nothing is in the log: it may be tried again.
    case notProposed
    /// The same, since so much waits to be replicated.
    case overloaded
    /// A part of it is in the log.
    case proposedInPart
}

extension WorkReply {
    init(_ failure: WorkFailure, _ turn: inout Turn) {
        switch failure {
        case .store(let error):
            // The node ends with this turn, so that a copy that can be read leads.
            turn.failure = error
            self.init(.unknown)
        case .notProposed, .overloaded: self = .notLeader
        case .proposedInPart: self.init(.unknown)
        }
    }
}

extension PartitionReplica {
    /// Proposes what was decided, in order.
    ///
    /// - Returns: the last entry; nil when there was nothing to propose.
    func propose(_ proposals: [Proposal], _ turn: inout Turn) throws(WorkFailure) -> LogIndex? {
        var last: LogIndex?
        for proposal in proposals {
            do throws(ProposalError) {
                last = try self.propose(proposal, &turn)
            } catch {
                guard last == nil else { throw .proposedInPart }
                if case .backlogFull = error { throw .overloaded }
                throw .notProposed
            }
        }
        return last
    }
}
