// Tier: quick

import GlobalReplication
import Primitives
import Testing

@Suite("Inbound cursors")
struct InboundCursorTests {
    let source = RegionID(1)

    @Test("duplicates, overlaps and gaps are told apart")
    func verdicts() {
        var cursors = InboundReplicationCursors()
        func verdict(_ previous: UInt64, _ upTo: UInt64)
            -> InboundReplicationCursors.BatchSequenceStatus
        {
            cursors.classifyBatch(source: self.source, epoch: 5, previous: previous, upTo: upTo)
        }
        #expect(verdict(0, 3) == .inOrder)
        #expect(verdict(1, 3) == .gap(have: 0))
        cursors.advance(to: .init(source: self.source, epoch: 5, ordinal: 10))
        #expect(verdict(0, 10) == .duplicate)
        #expect(verdict(4, 12) == .inOrder)
        #expect(verdict(11, 12) == .gap(have: 10))
        cursors.advance(to: .init(source: self.source, epoch: 5, ordinal: 8))
        #expect(cursors.lastReceivedOrdinal(source: self.source, epoch: 5) == 10)
    }

    @Test("another epoch is another stream")
    func epochs() {
        var cursors = InboundReplicationCursors()
        cursors.advance(to: .init(source: self.source, epoch: 5, ordinal: 10))
        #expect(
            cursors.classifyBatch(source: self.source, epoch: 6, previous: 10, upTo: 11)
                == .gap(have: 0)
        )
        #expect(cursors.lastReceivedOrdinal(source: RegionID(2), epoch: 5) == 0)
    }

    @Test("a merged partition resumes at the slower parent's cursor and skips duplicates")
    func merged() {
        let halves = KeyRange.splitEvenly(2)
        var (lower, upper) = (InboundReplicationCursors(), InboundReplicationCursors())
        lower.advance(to: .init(source: self.source, epoch: 1, ordinal: 9))
        upper.advance(to: .init(source: self.source, epoch: 1, ordinal: 4))
        // Of the lower half alone; and of both, which has not reached the upper one yet.
        lower.advance(to: .init(source: self.source, epoch: 2, range: halves[0], ordinal: 7))
        lower.advance(to: .init(source: self.source, epoch: 3, ordinal: 2))
        let child = InboundReplicationCursors(
            of: [(halves[0], lower), (halves[1], upper)],
            in: .whole
        )
        #expect(child.entries.map(\.ordinal) == [4, 7, 0])
        #expect(
            halves.map { child.entries[0].hasReceived(ordinal: 9, key: $0.start.bytes) } == [
                true, false,
            ]
        )
        let upperChild = InboundReplicationCursors(of: [(.whole, child)], in: halves[1])
        #expect(upperChild.entries.map(\.epoch) == [1, 3])
    }

    @Test("the streams of many partitions that serve are all remembered")
    func many() {
        var cursors = InboundReplicationCursors()
        let ranges = KeyRange.splitEvenly(2 * InboundReplicationCursors.epochsMax)
        for (epoch, range) in ranges.enumerated() {
            cursors.advance(
                to: .init(source: self.source, epoch: UInt64(epoch), range: range, ordinal: 1)
            )
        }
        #expect(cursors.entries.count == ranges.count)
    }

    @Test("the oldest epochs of a source are forgotten, other sources' are not")
    func bounded() {
        var cursors = InboundReplicationCursors()
        cursors.advance(to: .init(source: RegionID(0), epoch: 1, ordinal: 1))
        for epoch in 1...UInt64(InboundReplicationCursors.epochsMax + 4) {
            cursors.advance(to: .init(source: self.source, epoch: epoch, ordinal: epoch))
        }
        #expect(cursors.entries.count == InboundReplicationCursors.epochsMax + 2)
        #expect(cursors.lastReceivedOrdinal(source: RegionID(0), epoch: 1) == 1)
        #expect(cursors.lastReceivedOrdinal(source: self.source, epoch: 3) == 0)
        #expect(cursors.lastReceivedOrdinal(source: self.source, epoch: 4) == 4)
    }
}
