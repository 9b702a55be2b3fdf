import Catalog
import DataModel
import DynamoAPI
import GlobalConsensus
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups
import Throttling

/// The requests of strong tables that wait for a shared log, at their partition's leader here.
///
/// A write is submitted as it was asked for, and answered when this region has carried it out in
/// its turn. A strong read submits a fence, and is read as in any table once that is applied.
struct StrongDesk {
    /// A request, as it can be begun again.
    enum Request {
        case operation(Operation, Origin, retryUntil: Instant)
        case work(PartitionWork, PartitionID, WorkOrigin)
    }

    /// What the node is to do about a request.
    enum Conclusion {
        /// Once an entry of the partition is applied, if one is named.
        case tell(Pending, after: LogIndex?)
        /// Nothing of it has happened; or it is a read, and its fence is passed.
        case begin(Request, isFenced: Bool)
    }

    private struct FencedRead {
        var request: Request
        var group: PartitionReplica
        /// The store has to show this entry.
        var index: LogIndex
    }

    private var waiting = SlotTable<Request>()
    private var fencedReads: [FencedRead] = []
    /// Set while a read is begun again whose fence is passed.
    var isFenced = false

    var hasFencedReads: Bool { !self.fencedReads.isEmpty }

    // MARK: Submitting

    /// Whether a strong read has to wait for a fence; one that has does not do so again.
    mutating func holdsBack(readOf group: PartitionReplica, _ bug: Bug?) -> Bool {
        guard group.isStrong, bug != .strongReadStaysLocal else { return false }
        defer { self.isFenced = false }
        return !self.isFenced
    }

    /// Has a write carried out in all regions, or a read fenced.
    ///
    /// - Returns: what is to be done with a request that is not taken in.
    mutating func submit(
        _ request: Request,
        _ group: PartitionReplica,
        _ gate: inout Gate,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> Conclusion? {
        guard group.takesSubmissions, !group.isHandingOver,
            let position = catalog.position(of: group.home)
        else { return .begin(request, isFenced: false) }
        let (keys, writes) = request.writes(catalog.tables[position].schema)
        var content = Submission.Content.fence
        if let first = keys.first {
            if let refusal = gate.refusal(.write, at: first, group, catalog, now: turn.now) {
                let result = gate.turnAway(keys, refusal, group)
                return request.refusal(ServiceError(refusal.throttle), result)
            }
            let indexes = catalog.tables[position].options.globals.map(\.definition)
            let body = EntryBody(writes: writes, indexes: indexes).encoded
            guard body.count <= QuorumLimits.entryBytesMax else {
                return request.refusal(
                    .validation("Request size exceeded the maximum allowed size"),
                    .failed
                )
            }
            content = .writes(keys: keys.map(\.bytes), body: body)
        }
        group.submit(content, Ticket(self.waiting.insert(request)), &turn)
        return nil
    }

    mutating func rejected(_ ticket: Ticket, _ rejection: Rejection) -> Conclusion {
        let request = self.waiting.remove(ticket.number)!
        switch rejection {
        // Of a batch it is unprocessed, as what meets a transaction is.
        case .conflict: return request.refusal(.replicatedWriteConflict, .written(count: 0, []))
        case .overloaded: return request.refusal(ServiceError(.backlogFull), .failed)
        case .unavailable: return request.refusal(.noQuorum, .failed)
        case .unknown: return request.refusal(.noQuorum, request.isRead ? .failed : .unknown)
        }
    }

    // MARK: Applying

    /// Carries out what is committed of a partition's shared log, as far as there is room.
    mutating func apply(
        _ group: PartitionReplica,
        _ gate: inout Gate,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> [Conclusion] {
        var conclusions: [Conclusion] = []
        while let entry = group.nextShared {
            let isOver = !group.appliesShared
            var done: [SharedWrite] = []
            if !isOver, let submission = entry.submission {
                guard let all = SharedWrite.carryOut(submission, group, &gate, catalog, &turn)
                else { break }
                done = all
            }
            for ticket in group.passed(entry, &turn) {
                let request = self.waiting.remove(ticket.number)!
                if isOver {
                    conclusions.append(.begin(request, isFenced: false))
                } else if !request.isRead {
                    let index = group.unshownWrite.flatMap { $0 > group.applied ? $0 : nil }
                    conclusions.append(.tell(request.answer(done), after: index))
                } else if let index = group.unshownWrite {
                    self.fencedReads.append(
                        FencedRead(request: request, group: group, index: index)
                    )
                } else {
                    conclusions.append(.begin(request, isFenced: true))
                }
            }
        }
        return conclusions
    }

    /// The reads for which the store now shows all that came before their fences, or never will.
    mutating func takeFencedReads() -> [Conclusion] {
        var conclusions: [Conclusion] = []
        self.fencedReads.removeAll { read in
            // Under another leader that entry may be another one.
            let isLost = !read.group.isHosted || !read.group.takesSubmissions
            guard isLost || read.group.partition.settled.index >= read.index.value else {
                return false
            }
            conclusions.append(.begin(read.request, isFenced: !isLost))
            return true
        }
        return conclusions
    }

}

extension StrongDesk.Request {
    fileprivate var isRead: Bool {
        switch self {
        case .operation(.write, _, _), .work(.write, _, _): false
        case .operation, .work: true
        }
    }

    /// What it writes; of a long batch the beginning.
    fileprivate func writes(_ schema: KeySchema) -> (keys: [ItemKey], [ItemWrite]) {
        switch self {
        case .operation(.write(let write), _, _):
            guard let key = try? ItemKey(schema, from: write.key) else {
                preconditionFailure("the key was checked when its partition was looked for")
            }
            return ([key], [write])
        case .work(.write(_, let all, _), _, _):
            var bytes = 0
            let taken = all.prefix { write in
                defer { bytes += write.image?.count ?? 0 }
                return bytes < QuorumLimits.batchBytes
            }
            // The entry's keys say what a deletion is of.
            let writes = taken.map { write -> ItemWrite in
                let item = write.image.map { Item(trusted: $0) }
                return ItemWrite(
                    table: "",
                    action: item.map { .put($0) } ?? .delete(key: Item(AttributeMap()))
                )
            }
            return (taken.map { ItemKey(trusted: $0.key) }, writes)
        case .operation, .work: return ([], [])
        }
    }

    func refusal(_ error: ServiceError, _ result: WorkResult) -> StrongDesk.Conclusion {
        switch self {
        case .operation(_, let origin, _): .tell(.refusal(origin, error), after: nil)
        case .work(_, _, let origin): .tell(.work(origin, result), after: nil)
        }
    }

    fileprivate func answer(_ done: [SharedWrite]) -> Pending {
        switch self {
        case .operation(_, let origin, _):
            return done.first?.answer(to: origin) ?? .refusal(origin, .internalServer)
        case .work(let work, _, let origin):
            guard case .write(_, _, isCounted: true) = work else {
                return .work(origin, .written(count: done.count, []))
            }
            return .work(origin, .written(count: done.count, done.map(\.cost)))
        }
    }
}

extension ServiceError {
    fileprivate static let noQuorum = ServiceError(
        .internalServer,
        "Internal server error: this region cannot reach a quorum of the MRSC table's regions, or "
            + "has not caught up with them"
    )
}
