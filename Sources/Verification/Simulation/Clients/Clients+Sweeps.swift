import DataModel
import GlobalReplication
import History
import NodeCore
import Primitives
import RaftGroups

/// Records TTL deletes as history operations, so that the checkers can explain missing items.
extension Clients {
    /// The first client number for TTL deletes, each of which gets its own.
    static let firstSweeper: UInt32 = 1 << 24

    /// A sweep decided to delete what it found expired; returns the operation's number.
    func recordTTLDelete(_ sweep: SweepRecord, in region: RegionID) -> UInt64 {
        let number = self.nextOperationID()
        guard self.history != nil else { return number }
        let key = self.keyName(stored: sweep.key.bytes)
        let found = self.observed(sweep.write).name
        let invocation = Invocation(
            id: number,
            client: Self.firstSweeper + UInt32(truncatingIfNeeded: number),
            region: region.rank,
            operation: .delete,
            key: key,
            write: self.writeName(number),
            condition: found.map { .previous($0) } ?? .none,
            time: self.world.now.nanoseconds
        )
        self.history!.append(.invoke(invocation))
        return number
    }

    /// Records that a TTL delete took effect.
    func completeTTLDelete(_ number: UInt64, _ timestamp: HybridTimestamp) {
        let now = self.world.now.nanoseconds
        self.history?.append(.ok(Completion(id: number, timestamp: HistoryTimestamp(timestamp), time: now)))
    }
}
