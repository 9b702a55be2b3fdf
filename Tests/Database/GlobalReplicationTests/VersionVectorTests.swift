// Tier: quick

import GlobalReplication
import Primitives
import Testing

@Suite("Version vectors")
struct VersionVectorTests {
    func timestamp(_ time: UInt64, _ region: UInt8) -> HybridTimestamp {
        HybridTimestamp(time: time, region: RegionID(region))
    }

    @Test("a write has seen the version it replaced and all that had seen")
    func sees() {
        let first = VersionVector(self.timestamp(10, 0))
        let second = first.addingWrite(at: self.timestamp(20, 1))
        let third = second.addingWrite(at: self.timestamp(30, 2))
        #expect(third.others == [self.timestamp(10, 0), self.timestamp(20, 1)])
        #expect(third.contains(self.timestamp(10, 0)) && third.contains(self.timestamp(20, 1)))
        #expect(!third.contains(self.timestamp(21, 1)) && !third.contains(self.timestamp(1, 3)))
        #expect(third.dominates(second) && !second.dominates(third))
        #expect(!third.isConcurrent(with: first))
    }

    @Test("writes of two regions on the same version are concurrent")
    func concurrent() {
        let base = VersionVector(self.timestamp(10, 0))
        let here = base.addingWrite(at: self.timestamp(20, 0))
        let there = base.addingWrite(at: self.timestamp(21, 1))
        #expect(here.isConcurrent(with: there) && there.isConcurrent(with: here))
        #expect(!here.dominates(there) && !there.dominates(here))
        #expect(here.merging(there) == there.merging(here))
        #expect(here.merging(there).dominates(here) && here.merging(there).dominates(there))
        #expect(here.merging(there).timestamp == there.timestamp)
    }

    @Test("an item that one region writes carries no vector")
    func singleRegion() {
        var version = VersionVector(self.timestamp(1, 2))
        for time in 2...50 as ClosedRange<UInt64> {
            version = version.addingWrite(at: self.timestamp(time, 2))
        }
        #expect(version.others.isEmpty)
    }

    @Test("the vector agrees with the set of writes in a version's past", arguments: 1...20)
    func model(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var versions: [(vector: VersionVector, past: Set<HybridTimestamp>)] = []
        // Each region holds one version at a time and takes over greater ones.
        var held: [Int?] = [nil, nil, nil, nil]
        for time in 1...60 as ClosedRange<UInt64> {
            let region = Int(random.next(below: 4))
            if random.randomBool(1, outOf: 2), let other = held[Int(random.next(below: 4))] {
                let mine = held[region].map { versions[$0].vector.timestamp }
                if mine.map({ $0 < versions[other].vector.timestamp }) ?? true {
                    held[region] = other
                }
                continue
            }
            let timestamp = self.timestamp(time, UInt8(region))
            let old = held[region].map { versions[$0] }
            versions.append(
                (
                    old?.vector.addingWrite(at: timestamp) ?? VersionVector(timestamp),
                    (old?.past ?? []).union([timestamp])
                )
            )
            held[region] = versions.count - 1
        }
        for (left, past) in versions {
            var writer = ByteWriter()
            left.encodeOtherRegions(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(try VersionVector(timestamp: left.timestamp, othersFrom: &reader) == left)
            for (right, _) in versions where past.contains(right.timestamp) {
                #expect(left.contains(right.timestamp))
            }
            // A region's later write stands for its earlier ones, even those it lost meanwhile.
            for (right, _) in versions where left.contains(right.timestamp) {
                let standsFor = past.contains {
                    $0.region == right.timestamp.region && $0.time >= right.timestamp.time
                }
                #expect(standsFor)
            }
        }
    }

    @Test("others must be sorted and of other regions")
    func validation() {
        let own = self.timestamp(5, 1)
        #expect(VersionVector(timestamp: own, others: [self.timestamp(1, 1)]) == nil)
        #expect(
            VersionVector(timestamp: own, others: [self.timestamp(1, 2), self.timestamp(1, 0)])
                == nil
        )
        #expect(
            VersionVector(timestamp: own, others: [self.timestamp(1, 0), self.timestamp(1, 2)])
                != nil
        )
    }
}
