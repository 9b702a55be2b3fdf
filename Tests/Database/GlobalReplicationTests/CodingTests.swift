// Tier: quick

import GlobalReplication
import Primitives
import Testing

@Suite("Encodings of replication")
struct CodingTests {
    static let version = VersionVector(HybridTimestamp(time: 7, region: RegionID(1)))
        .addingWrite(at: HybridTimestamp(time: 9, region: RegionID(2)))

    static func conflict(_ image: ConflictRecord.ItemImage) -> ConflictRecord {
        ConflictRecord(
            table: "orders",
            key: [1, 2, 3],
            winner: Self.version.timestamp,
            loser: HybridTimestamp(time: 8, region: RegionID(0)),
            loserLead: -5,
            relation: .skewInversion,
            decidedBy: RegionID(1),
            decidedAt: Instant(nanoseconds: 5),
            decidedAtWall: WallTime(nanoseconds: 6),
            winnerImage: image,
            loserImage: image
        )
    }

    static func batch(_ extent: ChangeBatch.ChangeSequenceRange) -> ChangeBatch {
        ChangeBatch(
            source: RegionID(3),
            epoch: 77,
            extent: extent,
            changes: [
                RemoteChange(
                    ordinal: 4,
                    key: [9, 9],
                    version: Self.version,
                    image: [1],
                    committedAt: Instant(nanoseconds: 10)
                ),
                RemoteChange(
                    ordinal: 5,
                    key: [8],
                    version: VersionVector(Self.version.timestamp),
                    image: nil,
                    committedAt: .zero
                ),
            ]
        )
    }

    /// Decodes what was encoded, and nothing that ends earlier.
    func roundTrip<Value: Equatable>(
        _ value: Value,
        _ encode: (inout ByteWriter) -> Void,
        _ decode: (inout ByteReader) throws(DecodingError) -> Value
    ) throws {
        var writer = ByteWriter()
        encode(&writer)
        var reader = ByteReader(writer.bytes)
        #expect(try decode(&reader) == value)
        #expect(reader.isAtEnd)
        for end in writer.bytes.indices {
            var short = ByteReader(writer.bytes, in: 0..<end)
            #expect(throws: DecodingError.self) { try decode(&short) }
        }
    }

    @Test(
        "a conflict record round-trips and is rejected when truncated",
        arguments: [.deletion, .item([1, 2, 3]), .omitted(size: 9_999)]
            as [ConflictRecord.ItemImage]
    )
    func conflicts(image: ConflictRecord.ItemImage) throws {
        let record = Self.conflict(image)
        try self.roundTrip(record, { record.encode(into: &$0) }) { (reader) throws(DecodingError) in
            try ConflictRecord(from: &reader)
        }
    }

    @Test(
        "a change batch round-trips and is rejected when truncated",
        arguments: [.following(previous: 3, upTo: 5), .backfill, .backfilled(upTo: 12), .query]
            as [ChangeBatch.ChangeSequenceRange]
    )
    func batches(extent: ChangeBatch.ChangeSequenceRange) throws {
        let batch = Self.batch(extent)
        try self.roundTrip(batch, { batch.encode(into: &$0) }) { (reader) throws(DecodingError) in
            try ChangeBatch(from: &reader)
        }
    }

    @Test("coalesced writes follow the bytes that earlier releases read")
    func coalescedWrites() throws {
        var batch = Self.batch(.following(previous: 1, upTo: 5))
        let released = batch.encoded
        // After a reboot, an earlier write can have a later commit time.
        batch.changes[0].coalescedWrites = [
            CoalescedWrite(ordinal: 2, committedAt: Instant(nanoseconds: 7)),
            CoalescedWrite(ordinal: 3, committedAt: Instant(nanoseconds: 900)),
        ]
        #expect(batch.encoded.starts(with: released + [2, 2, 3]))
        var reader = ByteReader(batch.encoded)
        #expect(try ChangeBatch(from: &reader) == batch)
        for trailer in [[1], [1, 0, 0, 0], [1, 4, 0, 0], [100, 1, 1]] as [[UInt8]] {
            var corrupt = ByteReader(released + trailer)
            #expect(throws: DecodingError.self) { try ChangeBatch(from: &corrupt) }
        }
    }

    @Test("replication cursors round-trip")
    func cursors() throws {
        let cursor = ReplicationCursor(index: 900, totals: LocalWriteTotals(changes: 5, bytes: 300))
        try self.roundTrip(cursor, { cursor.encode(into: &$0) }) { (reader) throws(DecodingError) in
            try ReplicationCursor(from: &reader)
        }
        var inbound = InboundReplicationCursors()
        inbound.advance(to: .init(source: RegionID(2), epoch: 4, ordinal: 10))
        inbound.advance(to: .init(source: RegionID(0), epoch: 9, ordinal: 20))
        try self.roundTrip(inbound, { inbound.encode(into: &$0) }) {
            (reader) throws(DecodingError) in
            try InboundReplicationCursors(from: &reader)
        }
    }

    @Test("images of losers above 4 KB are left out")
    func imageLimit() {
        let small = [UInt8](repeating: 1, count: 4_096)
        #expect(ConflictRecord.sizeLimitedImage(small) == .item(small))
        #expect(ConflictRecord.sizeLimitedImage(small + [1]) == .omitted(size: 4_097))
        #expect(ConflictRecord.sizeLimitedImage(nil) == .deletion)
    }
}
