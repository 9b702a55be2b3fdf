import PartitionStore
import Primitives
import Raft

/// Validates record structure, which a checksum cannot guarantee for an edited segment.
///
/// Recovery validates records first, so that the index can trust its input.
extension JournalRecord {
    /// An upper bound on indexes, turns and segment numbers that leaves room against overflow.
    static let numberMax: UInt64 = 1 << 62

    /// Whether the records form a valid block or segment index.
    static func areWellFormed(
        _ bytes: UnsafeRawBufferPointer,
        in records: Range<Int>,
        asSegmentIndex: Bool
    ) -> Bool {
        var offset = records.lowerBound
        while offset < records.upperBound {
            guard let record = JournalRecord(bytes, at: offset), record.index <= self.numberMax,
                (record.kind == .offsets) == asSegmentIndex, record.hasValidPayload(in: bytes)
            else { return false }
            offset = record.payload.upperBound
        }
        return true
    }

    private func hasValidPayload(in bytes: UnsafeRawBufferPointer) -> Bool {
        switch self.kind {
        case .entry, .moved, .base, .applied, .restarted, .installing, .removed: return true
        case .offsets: return self.payload.count >= 4
        case .vote:
            var reader = ByteReader(self.payloadBytes(in: bytes))
            return self.payload.isEmpty || (try? reader.readReplicaID()) != nil
        case .members:
            var reader = ByteReader(self.payloadBytes(in: bytes))
            return self.payload.isEmpty || (try? Configuration(decoding: &reader)) != nil
        case .metadata:
            guard let metadata = try? RaftGroupMetadata(decoding: self.payloadBytes(in: bytes))
            else { return false }
            return max(metadata.base.index, metadata.last.index).value <= Self.numberMax
        case .put, .deleteRange:
            var reader = ByteReader(self.payloadBytes(in: bytes))
            return StoreKeyspace(rawValue: self.detail) != nil
                && (try? reader.readSizedBytes()) != nil
        }
    }
}
