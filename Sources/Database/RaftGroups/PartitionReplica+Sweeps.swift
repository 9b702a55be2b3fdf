public import DataModel
public import GlobalReplication
import PartitionStore
public import Primitives
import Raft

/// The cursor and next run of a sweep through a partition's items.
struct ItemSweepCursor {
    var after: ItemKey?
    var nextAt: Instant = .zero
    /// The partition's newest hybrid timestamp at least half a period before ``nextAt``.
    var settledTimestamp: UInt64 = 0
}

/// A request to delete all expired items now, instead of at the next periodic sweep.
public struct TTLSweepRequest: Equatable, Sendable {
    /// A request with the ID of the previous one continues its sweep.
    public var id: UInt64
    /// Whether to delete the items that another region would delete first, too.
    public var includesOtherRegions: Bool
    /// Items that expire within this time are deleted too, as if that time had passed.
    public var secondsAhead: UInt32

    public init(id: UInt64, includesOtherRegions: Bool, secondsAhead: UInt32 = 0) {
        (self.id, self.includesOtherRegions) = (id, includesOtherRegions)
        self.secondsAhead = secondsAhead
    }
}

/// A replica's progress through the sweep of a ``TTLSweepRequest``.
struct RequestedTTLSweep {
    var id: UInt64
    var after: ItemKey?
    var deletedCount = 0
    /// The index of the last log entry when the scan ended; nil until then.
    var lastEntry: UInt64?
}

/// A TTL deletion, recorded for history checkers.
public struct TTLDeletionRecord: Equatable, Sendable {
    public var partition: PartitionID
    public var key: ItemKey
    /// The timestamp of the deletion.
    public var timestamp: HybridTimestamp
    /// The write ID (attribute `w`) of the expired version.
    public var writeID: [UInt8]?
    /// The expiry cutoff in epoch seconds; it is `grace` earlier if another region wrote last.
    public var cutoffSecond: Int
    public var grace: Int
}

/// Background sweeps that the leader runs one slice at a time.
extension PartitionReplica {
    /// Deletes the items whose TTL attribute has expired, once per period.
    ///
    /// With `keepsRecentWrites`, an item written in the last half period waits for the next sweep.
    ///
    /// - Returns: Whether a sweep was due.
    public func sweepExpiredItems(
        by attribute: [UInt8],
        keepsRecentWrites: Bool,
        _ turn: inout EventLoopContext
    ) -> Bool {
        // The period may have become shorter.
        self.ttlSweep.nextAt = min(self.ttlSweep.nextAt, turn.now + turn.settings.expiryPeriod)
        if keepsRecentWrites { self.recordSettledTimestamp(&turn) }
        guard self.acceptsWrites, !self.isStrong, self.ttlSweep.nextAt <= turn.now else {
            return false
        }
        let grace = Self.expiryGrace(turn.settings)
        var expiry = self.makeExpiryRule(attribute, at: turn.wall.epochSecond, grace: grace, &turn)
        if keepsRecentWrites {
            let now = turn.clocks.writeTime.nanoseconds
            expiry.writtenUntil = max(
                now - min(now, turn.settings.expiryPeriod / 2),
                self.ttlSweep.settledTimestamp
            )
        }
        var after = self.ttlSweep.after
        let isAtEnd = self.deleteExpiredSlice(after: &after, expiry: expiry, grace: grace, &turn)
        self.ttlSweep.after = after
        if isAtEnd {
            self.ttlSweep.nextAt = turn.now + turn.settings.expiryPeriod
            if keepsRecentWrites { self.recordSettledTimestamp(&turn) }
        }
        return true
    }

    /// Advances a requested sweep by one slice; the periodic sweep keeps its schedule.
    ///
    /// - Returns: Whether a slice was left.
    public func advanceTTLSweep(
        _ request: TTLSweepRequest,
        by attribute: [UInt8],
        _ turn: inout EventLoopContext
    ) -> Bool {
        guard self.acceptsWrites, !self.isStrong else { return false }
        var sweep = RequestedTTLSweep(id: request.id)
        if let begun = self.requestedTTLSweep, begun.id == request.id { sweep = begun }
        guard sweep.lastEntry == nil else { return false }
        let grace = request.includesOtherRegions ? 0 : Self.expiryGrace(turn.settings)
        let second = turn.wall.epochSecond + Int(request.secondsAhead)
        let expiry = self.makeExpiryRule(attribute, at: second, grace: grace, &turn)
        let countBefore = turn.expiredCount
        if self.deleteExpiredSlice(after: &sweep.after, expiry: expiry, grace: grace, &turn) {
            sweep.lastEntry = self.lastProposed
        }
        sweep.deletedCount += turn.expiredCount - countBefore
        self.requestedTTLSweep = sweep
        return true
    }

    /// Returns this replica's deletes in a requested sweep, and whether it has applied the last.
    public func progress(ofTTLSweep id: UInt64) -> (deletedCount: Int, isComplete: Bool) {
        guard let sweep = self.requestedTTLSweep, sweep.id == id else { return (0, self.isStrong) }
        let isApplied = sweep.lastEntry.map { $0 <= self.applied.value } ?? false
        return (sweep.deletedCount, isApplied && self.acceptsWrites)
    }

    /// The seconds for which a region leaves an expired item to the region that deletes it first.
    private static func expiryGrace(_ settings: RaftGroupSettings) -> Int {
        Int(2 * settings.expiryPeriod / 1_000_000_000 + 30)
    }

    private func makeExpiryRule(
        _ attribute: [UInt8],
        at second: Int,
        grace: Int,
        _ turn: inout EventLoopContext
    ) -> ExpiryRule {
        var expiry = ExpiryRule(attribute: attribute, now: second, grace: grace)
        if turn.settings.expiresInAnyRegion {
            let regions = Set(self.subscribers.regions.map(\.region) + [turn.settings.region])
            expiry.deletingRegions = regions.sorted()
        }
        return expiry
    }

    /// Deletes the expired items of the next slice, and returns whether it was the last one.
    ///
    /// `after` stays as it is if a delete could not be proposed.
    private func deleteExpiredSlice(
        after: inout ItemKey?,
        expiry: ExpiryRule,
        grace: Int,
        _ turn: inout EventLoopContext
    ) -> Bool {
        do throws(StoreError) {
            let found = try self.partition.expiredKeys(expiry, after: after, turn.store)
            for key in found.keys {
                guard self.deleteExpiredItem(key, expiry: expiry, grace: grace, &turn) else {
                    return false
                }
            }
            after = found.next
            return found.next == nil
        } catch {
            turn.failure = error
            return false
        }
    }

    /// Records which writes will be at least half a period old at the next TTL sweep.
    ///
    /// Hybrid timestamps stay ahead after a fast clock is corrected, so they show the order of
    /// writes but not their age.
    private func recordSettledTimestamp(_ turn: inout EventLoopContext) {
        guard turn.now + turn.settings.expiryPeriod / 2 <= self.ttlSweep.nextAt,
            turn.clocks.hybrid.mode == .hybrid, turn.settings.bug != .expiryWaitsForClock
        else { return }
        self.ttlSweep.settledTimestamp = self.partition.newestTimestamp.time
    }

    /// Schedules the first search for expired items one period from now, instead of at once.
    public func deferFirstTTLSweep(_ turn: inout EventLoopContext) {
        guard self.ttlSweep.nextAt == .zero else { return }
        self.ttlSweep.nextAt = turn.now + turn.settings.expiryPeriod
    }

    /// Proposes the deletion of an expired item, or returns false if nothing more can be proposed.
    private func deleteExpiredItem(
        _ key: ItemKey,
        expiry: ExpiryRule,
        grace: Int,
        _ turn: inout EventLoopContext
    ) -> Bool {
        precondition(!self.isStrong, "items of a strong table do not expire")
        do throws(WriteError) {
            let deletion = try self.partition.evaluateTTLDelete(
                of: key,
                rule: expiry,
                clocks: &turn.clocks,
                store: turn.store
            )
            guard let deletion else { return true }
            guard (try? self.propose(deletion.proposal, &turn)) != nil else { return false }
            turn.expiredCount += 1
            guard turn.settings.recordsSweeps else { return true }
            turn.ttlDeletions.append(
                TTLDeletionRecord(
                    partition: self.id,
                    key: key,
                    timestamp: deletion.timestamp,
                    writeID: deletion.item?.writeID,
                    cutoffSecond: turn.wall.epochSecond,
                    grace: turn.settings.expiresInAnyRegion ? 0 : grace
                )
            )
            return true
        } catch {
            // A transaction holds the item; the next sweep retries it.
            if case .held = error { return true }
            // An unreadable store must stop the node instead of silently disabling TTL.
            if case .store(let failure) = error { turn.failure = failure }
            return false
        }
    }
}
