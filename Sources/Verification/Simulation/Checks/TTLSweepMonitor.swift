import DataModel
import GlobalReplication
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

/// Tracks TTL deletes and checks that they remove only expired items.
struct TTLSweepMonitor {
    private struct Version: Hashable {
        var key: [UInt8]
        var timestamp: HybridTimestamp
    }

    private struct TrackedDelete {
        var record: TTLDeletionRecord
        /// Its operation in the history; nil once it is known to have happened.
        var open: UInt64?
    }

    /// The numbers of the writes that made the versions seen so far.
    private var writes: [Version: UInt64] = [:]
    private var sweeps: [Version: TrackedDelete] = [:]

    mutating func recordTTLDelete(_ record: TTLDeletionRecord, operation: UInt64) {
        let version = Version(key: record.key.bytes, timestamp: record.timestamp)
        self.sweeps[version] = TrackedDelete(record: record, open: operation)
    }

    /// Checks one apply record.
    ///
    /// - Returns: The operation that it completes, and any violation.
    mutating func checkAppliedVersion(
        _ record: AppliedWriteRecord,
        in region: RegionID,
        expiries: [UInt64: Int]
    ) -> (operation: UInt64?, fault: String?) {
        let version = Version(key: record.key, timestamp: record.timestamp)
        if let write = record.write.flatMap(Self.parseWriteNumber) { self.writes[version] = write }
        guard record.isDelete, var sweep = self.sweeps[version] else { return (nil, nil) }
        let operation = sweep.open
        sweep.open = nil
        self.sweeps[version] = sweep
        guard record.timestamp.region == region, record.decision == .applied,
            let against = record.previousTimestamp,
            let write = self.writes[Version(key: record.key, timestamp: against)]
        else { return (operation, nil) }
        let grace = against.region == region ? 0 : sweep.record.grace
        let latest = sweep.record.cutoffSecond - grace
        guard let expiry = expiries[write] else {
            return (operation, "time to live removed w\(write), which does not expire")
        }
        guard expiry > latest else { return (operation, nil) }
        return (operation, "time to live removed w\(write) \(expiry - latest) s too early")
    }

    /// Parses `w17` as 17.
    private static func parseWriteNumber(_ write: [UInt8]) -> UInt64? {
        UInt64(String(decoding: write.dropFirst(), as: UTF8.self))
    }
}
