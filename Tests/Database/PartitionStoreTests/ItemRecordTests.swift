import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Testing

struct ItemRecordTests {
    private static let key = ItemKey(trusted: [UInt8](repeating: 7, count: 12))
    private static let timestamp = HybridTimestamp(time: 0x0102_0304_0506_0708, region: RegionID(1))
    private static let others = [0, 2].map {
        HybridTimestamp(time: 5 + UInt64($0), region: RegionID($0))
    }

    @Test(arguments: 0..<8)
    func everyFieldIsReadBack(shape: Int) throws {
        let image: [UInt8]? = shape & 1 == 0 ? [9] : nil
        let others = shape & 2 == 0 ? [] : Self.others
        let version = try #require(VersionVector(timestamp: Self.timestamp, others: others))
        var reader = ByteReader([UInt8](repeating: 3, count: OriginTransactionInfo.encodedSize))
        let tag = shape & 4 == 0 ? nil : try OriginTransactionInfo(from: &reader)
        let size = image == nil ? 0 : 70_000
        let bytes = ItemRecord(
            key: Self.key,
            version: version,
            image: image,
            size: size,
            transaction: tag
        ).bytes
        let record = try ItemRecord(bytes)
        #expect(record.version == version && record.timestamp == Self.timestamp)
        #expect(record.image == image && record.isTombstone == (image == nil))
        #expect(record.size == size && record.transaction == tag)
        #expect(record.hashMatches(Self.key))
        for count in 0..<bytes.count {
            #expect(throws: StoreError.self) { try ItemRecord(Array(bytes[..<count])) }
        }
    }

    @Test(
        "other stamps that are out of order or of the own region are rejected",
        arguments: [1, 2, 3]
    )
    func malformedVector(rank: UInt8) throws {
        let version = try #require(VersionVector(timestamp: Self.timestamp, others: Self.others))
        var bytes = ItemRecord(key: Self.key, version: version, image: nil, size: 0).bytes
        bytes[bytes.count - 1 - HybridTimestamp.encodedSize] = rank
        #expect(throws: StoreError.self) { try ItemRecord(bytes) }
    }
}
