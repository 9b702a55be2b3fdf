public import DataModel
public import GlobalReplication
import PartitionStore
public import Primitives

/// Where a search through a partition's items stands.
struct SweepPosition {
    var after: ItemKey?
    var nextAt: Instant = .zero
}

/// An item that a sweep decided to delete, for whoever keeps a history.
public struct SweepRecord: Equatable, Sendable {
    public var partition: PartitionID
    public var key: ItemKey
    /// The stamp of the deletion.
    public var stamp: Stamp
    /// The version that was found expired, by the attribute `w`.
    public var write: [UInt8]?
    /// The second by which it has expired: `grace` earlier where another region wrote last.
    public var second: Int
    public var grace: Int
}

/// A leader goes through its partition in slices, for what nobody asks for.
extension PartitionReplica {
    /// Time to live: deletes what has expired by an attribute, once a period.
    ///
    /// With `keepsRecentWrites`, an item written in the last half period waits for the next sweep.
    ///
    /// - Returns: whether it was time to look.
    public func sweepExpired(
        by attribute: [UInt8],
        keepsRecentWrites: Bool,
        _ turn: inout Turn
    ) -> Bool {
        // The period may have become shorter.
        self.expiry.nextAt = min(self.expiry.nextAt, turn.now + turn.settings.expiryPeriod)
        guard self.takesWrites, !self.isStrong, self.expiry.nextAt <= turn.now else { return false }
        let grace = 2 * turn.settings.expiryPeriod / 1_000_000_000 + 30
        var expiry = Expiry(attribute: attribute, now: turn.wall.epochSecond, grace: Int(grace))
        if keepsRecentWrites {
            let now = turn.wall.nanoseconds
            expiry.writtenUntil = now - min(now, turn.settings.expiryPeriod / 2)
        }
        do throws(StoreError) {
            let found = try self.partition.expiredKeys(expiry, after: self.expiry.after, turn.store)
            for key in found.keys {
                guard self.delete(key, expiry, Int(grace), &turn) else { return true }
            }
            self.expiry.after = found.next
            if found.next == nil {
                self.expiry.nextAt = turn.now + turn.settings.expiryPeriod
            }
        } catch {
            turn.failure = error
        }
        return true
    }

    /// Schedules the first search for expired items one period from now, instead of at once.
    public func deferFirstExpiry(_ turn: inout Turn) {
        guard self.expiry.nextAt == .zero else { return }
        self.expiry.nextAt = turn.now + turn.settings.expiryPeriod
    }

    /// - Returns: false when no more can be proposed now.
    private func delete(
        _ key: ItemKey,
        _ expiry: Expiry,
        _ grace: Int,
        _ turn: inout Turn
    ) -> Bool {
        do throws(WriteError) {
            let deletion = try self.partition.evaluate(
                expired: key,
                expiry,
                &turn.clocks,
                turn.store
            )
            guard let deletion else { return true }
            guard (try? self.propose(deletion.proposal, &turn)) != nil else { return false }
            turn.expiredCount += 1
            guard turn.settings.recordsSweeps else { return true }
            turn.swept.append(
                SweepRecord(
                    partition: self.id,
                    key: key,
                    stamp: deletion.stamp,
                    write: deletion.item?.writeID,
                    second: turn.wall.epochSecond,
                    grace: grace
                )
            )
            return true
        } catch {
            // A transaction decides first; the next search finds the item again.
            if case .held = error { return true }
            // A copy that cannot be read must not go on as if nothing expired.
            if case .store(let failure) = error { turn.failure = failure }
            return false
        }
    }
}
