import PartitionStore
import Primitives
import Raft

/// What a checksum cannot tell: whoever changes a segment can sum it again.
///
/// Recovery asks before it takes anything in, so that the index need not doubt what it is given.
extension Record {
    /// No index, turn or segment gets so far, and what is counted on from below cannot overflow.
    static let numberMax: UInt64 = 1 << 62

    /// Whether a journal could have written these as a block, or as the contents of a segment.
    static func makeSense(
        _ bytes: UnsafeRawBufferPointer,
        _ records: Range<Int>,
        asContents: Bool
    ) -> Bool {
        var offset = records.lowerBound
        while offset < records.upperBound {
            guard let record = Record(bytes, at: offset), record.index <= self.numberMax,
                (record.kind == .places) == asContents, record.isReadable(bytes)
            else { return false }
            offset = record.payload.upperBound
        }
        return true
    }

    private func isReadable(_ bytes: UnsafeRawBufferPointer) -> Bool {
        switch self.kind {
        case .entry, .moved, .base, .applied, .restarted, .installing, .gone: return true
        case .places: return self.payload.count >= 4
        case .vote:
            var reader = ByteReader(self.bytes(bytes))
            return self.payload.isEmpty || (try? reader.replica()) != nil
        case .members:
            var reader = ByteReader(self.bytes(bytes))
            return self.payload.isEmpty || (try? Configuration(decoding: &reader)) != nil
        case .facts:
            guard let facts = try? GroupFacts(decoding: self.bytes(bytes)) else { return false }
            return max(facts.base.index, facts.last.index).value <= Self.numberMax
        case .put, .deleteRange:
            var reader = ByteReader(self.bytes(bytes))
            return Space(rawValue: self.detail) != nil && (try? reader.block()) != nil
        }
    }
}
