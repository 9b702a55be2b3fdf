import GlobalReplication
import PartitionStore
public import Primitives
import Raft
import RaftGroups

/// Somebody began to wait for a log entry, or waits no more.
public enum WaitRecord: Sendable {
    public enum Party: Sendable {
        /// A client of this node, or another node.
        case request(Origin)
        /// Changes of another region, and what their sender is going to be told.
        case changes(from: NodeID, ReplicationAnswer)
    }

    case proposed(ticket: UInt64, Party, PartitionID, index: UInt64, at: Instant)
    /// Not applied: leadership went first, and the entry may commit all the same.
    case ended(ticket: UInt64, isApplied: Bool, at: Instant)
}

/// A change that a partition has made, and owes other regions.
public struct OwedChange: Sendable {
    public var ordinal: UInt64
    public var key: [UInt8]
    public var regions: [RegionID]
}

/// For whom other nodes are asked, and entries proposed.
extension Requests {
    func requester(ofCall call: UInt64) -> Origin? {
        guard let kind = self.calls[call]?.kind else { return nil }
        if case .operation(let origin, _, _) = kind { return self.requester(origin) }
        guard case .part(let coordinator, let part) = kind else { return nil }
        return self.requester(.part(coordinator: coordinator, part: part))
    }

    func party(behind ticket: Ticket) -> WaitRecord.Party? {
        switch self.pending[ticket.number] {
        case .answer(let origin, _, _), .refusal(let origin, _):
            self.requester(origin).map { .request($0) }
        case .work(let origin, _): self.requester(origin).map { .request($0) }
        case .replication(let batch, let answer): .changes(from: batch.sourceNode, answer)
        case .catalog, nil: nil
        }
    }

    private func requester(_ origin: Origin) -> Origin? {
        switch origin {
        case .client, .peer: origin
        case .asker(let node, let call): .peer(node, call: call)
        case .statement(let id, _):
            self.statements.origin(of: id).flatMap { self.requester($0) }
        }
    }

    private func requester(_ origin: WorkOrigin) -> Origin? {
        switch origin {
        case .part(let id, _): self.coordinators[id]?.origin.flatMap { self.requester($0) }
        case .peer(let node, let call): .peer(node, call: call)
        case .feed: nil
        }
    }
}

extension PartitionReplica {
    /// The last change of an entry that is applied and on disk, if other regions are to get it.
    func owedChange(at index: LogIndex) -> OwedChange? {
        let regions = self.backlogs.map(\.region)
        guard !regions.isEmpty, self.logEnds.base.index < index,
            let entry = self.entries(from: index, through: index)?.first,
            let last = try? CommittedChange.all(in: entry.payload).last?.change
        else { return nil }
        return OwedChange(ordinal: last.ordinal, key: last.key, regions: regions)
    }
}
