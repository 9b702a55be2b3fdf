import DataModel
import GlobalReplication
import History
import NodeCore
import Primitives
import RaftGroups

/// What time to live removes, as operations of the history: nobody asked for it, and whoever finds
/// an item gone has to be told why.
extension Clients {
    /// Clients of sweeps have numbers from here on, one each.
    static let firstSweeper: UInt32 = 1 << 24

    /// A sweep decided to delete what it found expired; returns the operation's number.
    func beginSweep(_ sweep: SweepRecord, in region: RegionID) -> UInt64 {
        let number = self.takeNumber()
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

    /// It is known to have happened.
    func endSweep(_ number: UInt64, _ stamp: Stamp) {
        let now = self.world.now.nanoseconds
        self.history?.append(.ok(Completion(id: number, stamp: HistoryStamp(stamp), time: now)))
    }
}
