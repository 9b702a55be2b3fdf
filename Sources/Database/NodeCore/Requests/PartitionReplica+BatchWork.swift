import DataModel
import DynamoAPI
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// Executes a partition's part of scans and batches.
extension PartitionReplica {
    /// One page of a scan over a range of keys, unfiltered.
    func scan(_ range: ScanRange, _ turn: inout Turn) -> WorkResult {
        guard self.partition.range.covers(range.keys) else { return .failed }
        do throws(StoreError) {
            let page = try self.readPage(RangeRead(range), &turn)
            return .page(
                items: page.items.map(\.bytes),
                next: page.end == .exhausted ? nil : page.last?.bytes,
                bytes: page.scannedBytes
            )
        } catch {
            turn.failure = error
            return .failed
        }
    }

    /// Proposes the partition's writes of a batch, with one reply for all of them.
    ///
    /// It stops at the first rejected write, or after the write that exhausts `unitsMax`.
    ///
    /// - Returns: The reply and the cost of each accepted write.
    func write(
        _ writes: ArraySlice<RecordWrite>,
        unitsMax: Int,
        isCounted: Bool,
        _ turn: inout Turn
    )
        -> (WorkReply, [WriteCost])
    {
        var batch = ProposedWrites()
        var rejection: ServiceError?
        for write in writes where batch.units < unitsMax {
            do throws(ServiceError) {
                try self.propose(write, &batch, &turn)
            } catch {
                rejection = error
                break
            }
        }
        return (self.reply(to: batch, rejection, isCounted: isCounted, turn), batch.costs)
    }

    private func reply(
        to batch: ProposedWrites,
        _ rejection: ServiceError?,
        isCounted: Bool,
        _ turn: Turn
    ) -> WorkReply {
        let hasLease = self.hasLeaderLease(turn.peers, now: turn.now)
        let isTooLarge = rejection?.kind == .itemCollectionSizeLimitExceeded
        let result: WorkResult =
            isTooLarge
            ? .collectionTooLarge : .written(count: batch.count, isCounted ? batch.costs : [])
        // A committed entry proves leadership, which also validates the batch's no-op writes.
        if let last = batch.last { return WorkReply(result, .applied(last)) }
        if !hasLease || batch.count == 0 && rejection?.kind == .internalServer { return .notLeader }
        if batch.count == 0, !isTooLarge, let rejection, rejection.kind != .transactionConflict {
            return WorkReply(.failed)
        }
        return WorkReply(result, batch.dependsOn.map { .dependsOn($0) } ?? .none)
    }

    /// Proposes changes to a partition of a global index.
    func receiveIndexBatch(_ batch: IndexBatch, _ turn: inout Turn) -> WorkReply {
        guard self.partition.descriptor.entriesOf != nil else { return WorkReply(.failed) }
        return self.proposeBatch(&turn) { (turn) throws(StoreError) in try self.evaluate(batch, turn) }
    }

    /// Proposes records received from a parent partition.
    func receiveTransferBatch(_ batch: TransferBatch, _ turn: inout Turn) -> WorkReply {
        self.proposeBatch(&turn) { (turn) throws(StoreError) in try self.evaluate(batch, turn) }
    }

    private func proposeBatch(
        _ turn: inout Turn,
        evaluating decide: (Turn) throws(StoreError) -> BatchEvaluation
    ) -> WorkReply {
        let accepted = WorkResult.written(count: 0, [])
        do throws(StoreError) {
            switch try decide(turn) {
            case .duplicate: return WorkReply(accepted)
            case .inFlight, .malformed: return WorkReply(.failed)
            case .proposal(let proposal):
                guard let index = try? self.propose(proposal, &turn) else {
                    return WorkReply(.failed)
                }
                return WorkReply(accepted, .applied(index))
            }
        } catch {
            turn.failure = error
            return WorkReply(.failed)
        }
    }

    private func propose(
        _ write: RecordWrite,
        _ batch: inout ProposedWrites,
        _ turn: inout Turn
    ) throws(ServiceError) {
        let decision: WriteEvaluation
        do throws(WriteError) {
            let request = WriteRequest(
                put: write.image.map { Item(trusted: $0) },
                at: ItemKey(trusted: write.key)
            )
            decision = try self.evaluate(request, &turn)
        } catch {
            if case .store(let failure) = error { turn.failure = failure }
            throw ServiceError(error)
        }
        switch decision {
        case .proposal(let proposal, let outcome):
            do throws(ProposalError) {
                batch.last = try self.propose(proposal, &turn)
            } catch {
                throw ServiceError(error)
            }
            batch.add(outcome)
        case .unchanged(let outcome, let index):
            if let index { batch.dependsOn = max(batch.dependsOn ?? 0, index) }
            batch.add(outcome)
        case .rejected(let error, let index):
            batch.dependsOn = max(batch.dependsOn ?? 0, index)
            throw ServiceError(error)
        case .conditionFailed: preconditionFailure("a batch has no conditions")
        }
    }
}

/// The writes of a batch that have been proposed so far.
private struct ProposedWrites {
    private(set) var costs: [WriteCost] = []
    private(set) var units = 0
    /// The last entry proposed, or nil if all writes were no-ops.
    var last: LogIndex?
    /// The latest earlier entry on which an outcome without its own entry depends.
    var dependsOn: UInt64?

    var count: Int { self.costs.count }

    mutating func add(_ outcome: WriteOutcome) {
        let cost = WriteCost(outcome)
        self.costs.append(cost)
        self.units += cost.units
    }
}
