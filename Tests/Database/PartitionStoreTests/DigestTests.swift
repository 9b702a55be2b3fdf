import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Testing

@Suite("Digests")
struct DigestTests {
    static let ranges: [ClosedRange<HashToken>] = [
        0...HashToken.max, 0...(HashToken.max / 4), (HashToken.max / 4 + 1)...(HashToken.max / 2),
        (HashToken.max / 3 * 2 + 1)...HashToken.max, 7...70, 5...1_000_003,
    ]

    @Test("buckets cut the range without gap or overlap", arguments: ranges)
    func buckets(range: ClosedRange<HashToken>) {
        let digest = BucketedItemDigest(range: range)
        var next: HashToken? = range.lowerBound
        for bucket in 0..<BucketedItemDigest.bucketCount {
            let tokens = digest.tokenRange(ofBucket: bucket)
            #expect(tokens.lowerBound == next)
            #expect(digest.bucket(of: tokens.lowerBound) == bucket)
            #expect(digest.bucket(of: tokens.upperBound) == bucket)
            next = tokens.upperBound == .max ? nil : tokens.upperBound + 1
        }
        #expect(next == (range.upperBound == .max ? nil : range.upperBound + 1))
    }

    @Test("a bucket's listing sums to the bucket, in bounded steps")
    func listing() throws {
        var rig = Rig()
        for index in 0..<300 { _ = try rig.evaluate(Rig.put("k\(index)", 1, index)) }
        for index in 0..<50 { _ = try rig.evaluate(Rig.delete("k\(index)", 1)) }
        try rig.settle()
        var total = 0
        for bucket in 0..<BucketedItemDigest.bucketCount {
            var sum: UInt64 = 0
            var after: ItemKey?
            repeat {
                let tokens = rig.partition.digest.tokenRange(ofBucket: bucket)
                let keys = KeyRange(first: tokens.lowerBound, last: tokens.upperBound)
                let start = after.map { KeyBoundary(key: $0.bytes + [0]) } ?? keys.start
                let (entries, next) = try rig.partition.digestEntries(
                    of: try #require(KeyRange(start: start, end: keys.end)),
                    recordsMax: 2,
                    rig.store
                )
                #expect(entries.count <= 2)
                for entry in entries { sum &+= entry.hash }
                total += entries.count { !$0.isTombstone }
                after = next
            } while after != nil
            #expect(sum == rig.partition.digest.buckets[bucket])
        }
        #expect(total == 250)
    }

    @Test("key, stamp and image all move the hash")
    func hash() {
        let timestamp = HybridTimestamp(time: 5, region: RegionID(1))
        let base = ItemRecord.digestHash(key: [1, 2], timestamp: timestamp, image: [3])
        #expect(base != ItemRecord.digestHash(key: [1, 3], timestamp: timestamp, image: [3]))
        #expect(base != ItemRecord.digestHash(key: [1, 2], timestamp: timestamp, image: [4]))
        #expect(
            base
                != ItemRecord.digestHash(
                    key: [1, 2],
                    timestamp: HybridTimestamp(time: 6, region: RegionID(1)),
                    image: [3]
                )
        )
        #expect(
            base
                != ItemRecord.digestHash(
                    key: [1, 2],
                    timestamp: HybridTimestamp(time: 5, region: RegionID(2)),
                    image: [3]
                )
        )
    }
}
