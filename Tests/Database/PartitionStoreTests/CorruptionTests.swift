import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Testing

@Suite("Bytes from disks and logs")
struct CorruptionTests {
    /// Payloads of every kind of command.
    static func payloads() throws -> [[UInt8]] {
        var source = Rig(region: 1, id: 50, mode: .wall)
        source.wall = 5_000_000
        try source.run(Rig.put("a", 1, 1))
        try source.run(Rig.delete("a", 1))
        try source.run(Rig.put("a", 2, 2))
        var target = Rig(region: 0, id: 60, mode: .wall)
        try target.run(Rig.put("a", 2, 5))
        _ = try target.receive(try #require(try source.batch(after: ReplicationCursor())))
        try target.run(Rig.put("a", 2, 3))
        let cursor = OutboundCursor(to: RegionID(1), since: .zero, ReplicationCursor())
        target.append(target.partition.makeReplicationCursorProposal(cursor))
        try target.settle()
        let (collection, _) = try target.partition.tombstonesToCollect(
            before: .max,
            after: nil,
            target.store
        )
        target.append(try #require(collection))
        return target.log
    }

    @Test("a command cut anywhere is corrupt; a changed byte never traps")
    func commands() throws {
        let payloads = try Self.payloads()
        #expect(Set(payloads.compactMap(\.first)) == [1, 2, 3, 4, 5])
        for payload in payloads where payload.first != 1 {
            for end in payload.indices {
                var rig = Rig(region: 0, id: 60)
                #expect(throws: StoreError.self) {
                    try rig.partition.applyLogEntry(Array(payload[..<end]), at: 1, rig.store)
                }
            }
        }
        for payload in payloads {
            for place in payload.indices {
                var changed = payload
                changed[place] ^= 0xFF
                var rig = Rig(region: 0, id: 60)
                _ = try? rig.partition.applyLogEntry(changed, at: 1, rig.store)
                _ = try? CommittedChange.decodeAll(in: changed)
            }
        }
    }

    @Test("an item record round-trips, and a truncated header is corrupt")
    func records() throws {
        let vector = VersionVector(HybridTimestamp(time: 7, region: RegionID(1)))
            .addingWrite(at: HybridTimestamp(time: 9, region: RegionID(2)))
        let key = Rig.key("a", 1)
        let item = Rig.item("a", 1, 1)
        for version in [vector, VersionVector(vector.timestamp)] {
            for image in [item.bytes, nil] {
                let size = image == nil ? 0 : item.size
                let record = ItemRecord(key: key, version: version, image: image, size: size)
                let header = record.bytes.count - (image?.count ?? 0)
                #expect(header == 22 + (version.others.isEmpty ? 0 : 10))
                let decoded = try ItemRecord(record.bytes)
                #expect(decoded == record && decoded.image == image && decoded.hashMatches(key))
                for end in 0..<header {
                    #expect(throws: StoreError.self) { try ItemRecord(Array(record.bytes[..<end])) }
                }
            }
        }
    }

    @Test("a page over a record with a cut header is corrupt, over a tombstone it is empty")
    func pages() throws {
        var rig = Rig()
        try rig.run(Rig.put("a", 1, 1))
        let key = Rig.key("a", 1)
        let place = PartitionStoreKeys.itemRecordKey(PartitionID(1), key)
        let item = Rig.item("a", 1, 1)
        let version = VersionVector(HybridTimestamp(time: 7, region: RegionID(1)))
            .addingWrite(at: HybridTimestamp(time: 9, region: RegionID(2)))
        for image in [item.bytes, nil] {
            let size = image == nil ? 0 : item.size
            let record = ItemRecord(key: key, version: version, image: image, size: size)
            rig.store.put(.item, place, record.bytes)
            try rig.store.commit()
            let page = try rig.partition.readPage(
                RangeRead(tokens: 0...HashToken.max),
                from: rig.store
            )
            #expect(page.items == (image == nil ? [] : [item]) && page.scannedBytes == size)
            for end in 0..<record.bytes.count - (image?.count ?? 0) {
                rig.store.put(.item, place, Array(record.bytes[..<end]))
                try rig.store.commit()
                #expect(throws: StoreError.self) {
                    try rig.partition.readPage(
                        RangeRead(tokens: 0...HashToken.max),
                        from: rig.store
                    )
                }
            }
        }
    }

    @Test("damaged counts are corrupt at the restart")
    func meta() throws {
        var rig = Rig()
        try rig.run(Rig.put("a", 1, 1))
        rig.store.put(.meta, PartitionStoreKeys.prefix(PartitionID(1)) + [1], [1, 2])
        try rig.store.commit()
        #expect(throws: StoreError.self) { try rig.restart() }
    }
}
