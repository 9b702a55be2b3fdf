import GlobalReplication
import PartitionStore
public import Primitives

/// What deletions leave in a global table is dropped when no late write can contradict it any more.
extension PartitionReplica {
    /// Goes through a slice of the partition, for tombstones with stamps before a time.
    public func sweepTombstones(before: UInt64, every period: Nanoseconds, _ turn: inout Turn) {
        // The period may have become shorter.
        self.tombstones.nextAt = min(self.tombstones.nextAt, turn.now + period)
        guard self.partition.tombstoneCount > 0, self.serves,
            self.tombstones.nextAt <= turn.now, !self.readers.isBeingLeft, self.takesWrites,
            !self.kin.awaitsRegions, self.horizon == nil || self.reachHorizon(&turn)
        else { return }
        let partition = self.partition
        do throws(StoreError) {
            let found = try partition.tombstonesToCollect(
                before: min(before, self.horizon?.time ?? before),
                after: self.tombstones.after,
                turn.store
            )
            if let proposal = found.proposal {
                // Nobody is asked while nothing is old.
                guard self.horizon != nil || turn.settings.bug == .tombstoneDroppedByAge else {
                    self.horizon = TombstoneHorizon(
                        time: before,
                        changes: partition.totals.changes,
                        question: turn.random.next()
                    )
                    return
                }
                guard (try? self.propose(proposal, &turn)) != nil else { return }
            }
            self.tombstones.after = found.next
            if found.next == nil {
                self.tombstones.nextAt = turn.now + period
                self.horizon = nil
            }
        } catch {
            turn.failure = error
        }
    }

    /// Whether the horizon is reached; asks the regions of which that is not known.
    private func reachHorizon(_ turn: inout Turn) -> Bool {
        guard let horizon = self.horizon else { return false }
        let (inbound, range) = (self.partition.inbound, self.partition.range)
        let awaited = self.feed.regions.indices.filter {
            !horizon.isReached(by: self.feed.regions[$0], range, inbound)
        }
        guard !awaited.isEmpty, horizon.askAt <= turn.now else { return awaited.isEmpty }
        self.horizon?.askAt = turn.now + GroupTiming.horizonRetry
        let question = ChangeBatch(
            source: turn.settings.region,
            epoch: self.id.number,
            range: range,
            extent: .question,
            changes: []
        )
        for place in awaited {
            let reader = self.feed.regions[place]
            // Any node: the one that led there may be silent by now.
            guard horizon.mayAsk(reader), !reader.stream.isPaused,
                let node = turn.peers.reachable(in: reader.region, &turn.random)
            else { continue }
            self.ship(question, place, to: node, chunk: horizon.question, &turn)
        }
        return false
    }

    /// How many changes were made here, for a region that asks; nil while more than these may be on
    /// their way to it.
    public func changesMade(for region: RegionID, _ turn: Turn) -> UInt64? {
        guard self.leadsAlone(turn.peers, now: turn.now), !self.kin.awaitsRegions,
            self.feed.regions.contains(where: { $0.region == region && $0.backfill == nil })
        else { return nil }
        return self.partition.pending.totals.changes
    }
}
