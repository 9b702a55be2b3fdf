import DataModel
import DynamoAPI
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// What a partition's replica does for scans and batches: work in, a reply out.
extension PartitionReplica {
    /// One page of a scan over a range of keys, unfiltered.
    func scan(_ range: ScanRange, _ turn: inout Turn) -> WorkResult {
        guard self.partition.range.covers(range.keys) else { return .failed }
        do throws(StoreError) {
            let page = try self.page(RangeRead(range), &turn)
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

    /// The writes of a batch that fall to the partition; one answer when all are applied.
    ///
    /// What stands behind a write that is refused, or behind the one that takes the last of
    /// `unitsMax`, is not proposed.
    ///
    /// - Returns: also what each write took that was made.
    func write(
        _ writes: ArraySlice<RecordWrite>,
        unitsMax: Int,
        isCounted: Bool,
        _ turn: inout Turn
    )
        -> (WorkReply, [WriteCost])
    {
        var batch = ProposedWrites()
        var refusal: ServiceError?
        for write in writes where batch.units < unitsMax {
            do throws(ServiceError) {
                try self.propose(write, &batch, &turn)
            } catch {
                refusal = error
                break
            }
        }
        return (self.reply(to: batch, refusal, isCounted: isCounted, turn), batch.costs)
    }

    private func reply(
        to batch: ProposedWrites,
        _ refusal: ServiceError?,
        isCounted: Bool,
        _ turn: Turn
    ) -> WorkReply {
        let isAlone = self.leadsAlone(turn.peers, now: turn.now)
        let isTooLarge = refusal?.kind == .itemCollectionSizeLimitExceeded
        let result: WorkResult =
            isTooLarge
            ? .collectionTooLarge : .written(count: batch.count, isCounted ? batch.costs : [])
        // When an entry of the batch commits, what it found unchanged was the latest.
        if let last = batch.last { return WorkReply(result, .applied(last)) }
        if !isAlone || batch.count == 0 && refusal?.kind == .internalServer { return .notLeader }
        if batch.count == 0, !isTooLarge, let refusal, refusal.kind != .transactionConflict {
            return WorkReply(.failed)
        }
        return WorkReply(result, batch.dependsOn.map { .restsOn($0) } ?? .none)
    }

    /// Takes in changes for a partition of an index.
    func take(_ batch: IndexBatch, _ turn: inout Turn) -> WorkReply {
        guard self.partition.descriptor.entriesOf != nil else { return WorkReply(.failed) }
        return self.reply(&turn) { (turn) throws(StoreError) in try self.evaluate(batch, turn) }
    }

    /// Takes in records of a parent.
    func take(_ bequest: Bequest, _ turn: inout Turn) -> WorkReply {
        self.reply(&turn) { (turn) throws(StoreError) in try self.evaluate(bequest, turn) }
    }

    private func reply(
        _ turn: inout Turn,
        to decide: (Turn) throws(StoreError) -> BatchEvaluated
    ) -> WorkReply {
        let isIn = WorkResult.written(count: 0, [])
        do throws(StoreError) {
            switch try decide(turn) {
            case .duplicate: return WorkReply(isIn)
            case .underWay, .malformed: return WorkReply(.failed)
            case .proposal(let proposal):
                guard let index = try? self.propose(proposal, &turn) else {
                    return WorkReply(.failed)
                }
                return WorkReply(isIn, .applied(index))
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
        let decision: Evaluated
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
        case .impossible(let error, let index):
            batch.dependsOn = max(batch.dependsOn ?? 0, index)
            throw ServiceError(error)
        case .conditionFailed: preconditionFailure("a batch has no conditions")
        }
    }
}

/// How far the writes of a batch have got into a partition's log.
private struct ProposedWrites {
    private(set) var costs: [WriteCost] = []
    private(set) var units = 0
    /// The last entry of its own; nil while everything was found as it should be.
    var last: LogIndex?
    /// An earlier entry on which that rests.
    var dependsOn: UInt64?

    var count: Int { self.costs.count }

    mutating func add(_ outcome: WriteOutcome) {
        let cost = WriteCost(outcome)
        self.costs.append(cost)
        self.units += cost.units
    }
}
