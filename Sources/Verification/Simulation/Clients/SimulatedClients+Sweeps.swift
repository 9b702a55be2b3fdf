import DataModel
import GlobalReplication
import History
import NodeCore
import Primitives
import RaftGroups

/// Records TTL deletes as history operations, so that the checkers can explain missing items.
extension SimulatedClients {
    /// The first client number for TTL deletes, each of which gets its own.
    static let firstTTLClientID: UInt32 = 1 << 24

    /// Records the invocation of a TTL delete and returns its operation number.
    func recordTTLDelete(_ sweep: TTLDeletionRecord, in region: RegionID) -> UInt64 {
        let number = self.nextOperationID()
        guard self.history != nil else { return number }
        let key = self.internKey(stored: sweep.key.bytes)
        let found = self.observedValue(writeID: sweep.writeID).name
        let invocation = OperationInvocation(
            id: number,
            client: Self.firstTTLClientID + UInt32(truncatingIfNeeded: number),
            region: region.rank,
            operation: .delete,
            key: key,
            write: self.internWriteID(number),
            condition: found.map { .previous($0) } ?? .none,
            time: self.world.now.nanoseconds
        )
        self.history!.append(.invoke(invocation))
        return number
    }

    /// Records that a TTL delete took effect.
    func completeTTLDelete(_ number: UInt64, timestamp: HybridTimestamp) {
        let now = self.world.now.nanoseconds
        self.history?.append(
            .ok(SuccessfulOperation(id: number, timestamp: HistoryTimestamp(timestamp), time: now))
        )
    }
}
