import DataModel
import GlobalReplication
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

/// What sweeps of expired items decided, and what became of it.
struct SweepWatch {
    private struct Version: Hashable {
        var key: [UInt8]
        var stamp: Stamp
    }

    private struct Sweep {
        var record: SweepRecord
        /// Its operation in the history; nil once it is known to have happened.
        var open: UInt64?
    }

    /// The numbers of the writes that made the versions seen so far.
    private var writes: [Version: UInt64] = [:]
    private var sweeps: [Version: Sweep] = [:]

    mutating func decided(_ record: SweepRecord, operation: UInt64) {
        let version = Version(key: record.key.bytes, stamp: record.stamp)
        self.sweeps[version] = Sweep(record: record, open: operation)
    }

    /// Takes a line of an apply log.
    ///
    /// - Returns: the operation that is over with it, and what is wrong with it.
    mutating func applied(
        _ record: ApplyRecord,
        in region: RegionID,
        _ expiries: [UInt64: Int]
    ) -> (operation: UInt64?, fault: String?) {
        let version = Version(key: record.key, stamp: record.stamp)
        if let write = record.write.flatMap(Self.number) { self.writes[version] = write }
        guard record.isDelete, var sweep = self.sweeps[version] else { return (nil, nil) }
        let operation = sweep.open
        sweep.open = nil
        self.sweeps[version] = sweep
        guard record.stamp.region == region, record.decision == .applied,
            let against = record.against,
            let write = self.writes[Version(key: record.key, stamp: against)]
        else { return (operation, nil) }
        let grace = against.region == region ? 0 : sweep.record.grace
        let latest = sweep.record.second - grace
        guard let expiry = expiries[write] else {
            return (operation, "time to live removed w\(write), which does not expire")
        }
        guard expiry > latest else { return (operation, nil) }
        return (operation, "time to live removed w\(write) \(expiry - latest) s too early")
    }

    /// `w17` as 17.
    private static func number(_ write: [UInt8]) -> UInt64? {
        UInt64(String(decoding: write.dropFirst(), as: UTF8.self))
    }
}
