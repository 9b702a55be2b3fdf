// Tier: quick

import GlobalReplication
import Primitives
import Testing

@Suite("Outbound stream")
struct OutboundStreamTests {
    static func cursor(_ index: UInt64, _ changes: UInt64) -> ReplicationCursor {
        ReplicationCursor(
            index: index,
            totals: LocalWriteTotals(changes: changes, bytes: changes * 10)
        )
    }

    let now = Instant(nanoseconds: 1_000)

    @Test("a caught-up or paused stream sends nothing; pausing drops nothing")
    func pausing() {
        var stream = OutboundReplicationStream(from: Self.cursor(5, 2))
        #expect(stream.batchToSend(now: self.now, lastCommitted: 5) == nil)
        stream.isPaused = true
        #expect(stream.batchToSend(now: self.now, lastCommitted: 9) == nil)
        stream.isPaused = false
        let plan = stream.batchToSend(now: self.now, lastCommitted: 9)
        #expect(plan?.previous == 2 && plan?.from == 6)
    }

    @Test("a delayed change pauses sending until it is due, but does not delay a resend")
    func holding() {
        var stream = OutboundReplicationStream(from: .init())
        _ = stream.trackOutgoingBatch(upTo: Self.cursor(1, 1), bytes: 1, now: self.now)
        stream.delaySending(until: self.now + 100)
        #expect(stream.batchToSend(now: self.now + 99, lastCommitted: 9) == nil)
        let isEarly = stream.resumeSendingIfDue(now: self.now + 99)
        #expect(!isEarly && stream.batchToSend(now: self.now + 100, lastCommitted: 9)?.from == 2)
        let isReleased = stream.resumeSendingIfDue(now: self.now + 100)
        let isReleasedAgain = stream.resumeSendingIfDue(now: self.now + 100)
        #expect(isReleased && !isReleasedAgain)
        stream.delaySending(until: self.now + 500)
        stream.handleLinkReset()
        #expect(stream.batchToSend(now: self.now + 101, lastCommitted: 9)?.from == 1)
    }

    @Test("batches are pipelined up to the window, in count and in bytes")
    func window() {
        var limits = OutboundReplicationStream.Limits()
        limits.inFlightMax = 3
        limits.inFlightBytesMax = 100
        var byCount = OutboundReplicationStream(from: .init(), limits: limits)
        for index in 1...3 as ClosedRange<UInt64> {
            #expect(byCount.batchToSend(now: self.now, lastCommitted: 99) != nil)
            let isSent = byCount.trackOutgoingBatch(
                upTo: Self.cursor(index, index),
                bytes: 1,
                now: self.now
            )
            #expect(isSent)
        }
        #expect(byCount.batchToSend(now: self.now, lastCommitted: 99) == nil)
        let hasMoved = byCount.acknowledge(upTo: 1)
        #expect(hasMoved)
        #expect(byCount.batchToSend(now: self.now, lastCommitted: 99)?.previous == 3)
        var byBytes = OutboundReplicationStream(from: .init(), limits: limits)
        let isLargeSent = byBytes.trackOutgoingBatch(
            upTo: Self.cursor(1, 1),
            bytes: 100,
            now: self.now
        )
        #expect(isLargeSent)
        #expect(byBytes.batchToSend(now: self.now, lastCommitted: 99) == nil)
    }

    @Test("entries without changes settle only when nothing before them is in flight")
    func skipping() {
        var stream = OutboundReplicationStream(from: .init())
        let isSent = stream.trackOutgoingBatch(upTo: Self.cursor(4, 3), bytes: 30, now: self.now)
        #expect(isSent)
        stream.skipEntries(upTo: 9)
        #expect(stream.acknowledged.index == 0)
        stream.acknowledge(upTo: 2)
        #expect(stream.acknowledged.index == 0, "half a batch acknowledges nothing")
        stream.acknowledge(upTo: 3)
        #expect(
            stream.acknowledged
                == ReplicationCursor(
                    index: 9,
                    totals: LocalWriteTotals(changes: 3, bytes: 30)
                )
        )
    }

    @Test("reset, time-out and gap go back to what was acknowledged")
    func rewinding() {
        var stream = OutboundReplicationStream(from: .init())
        func fill() {
            while stream.inFlightCount < 3 {
                let next = stream.read.index + 1
                _ = stream.trackOutgoingBatch(
                    upTo: Self.cursor(next, next),
                    bytes: 1,
                    now: self.now
                )
            }
        }
        fill()
        stream.acknowledge(upTo: 1)
        stream.handleLinkReset()
        #expect(stream.batchToSend(now: self.now, lastCommitted: 9)?.from == 2)
        fill()
        let isEarly = stream.rewindIfTimedOut(now: self.now + (stream.limits.timeout - 1))
        #expect(!isEarly)
        let isDue = stream.rewindIfTimedOut(now: self.now + stream.limits.timeout)
        #expect(isDue)
        #expect(stream.batchToSend(now: self.now, lastCommitted: 9)?.previous == 1)
        fill()
        let isKnown = stream.handleSequenceGap(receivedUpTo: 2, sentAt: self.now)
        #expect(isKnown, "a gap also acknowledges what is before it")
        #expect(stream.batchToSend(now: self.now, lastCommitted: 9)?.previous == 2)
        fill()
        let isStillThere = stream.handleSequenceGap(receivedUpTo: 0, sentAt: self.now)
        #expect(!isStillThere, "the receiver lost what it had")
        stream.restart(from: .init())
        #expect(stream.batchToSend(now: self.now, lastCommitted: 9)?.from == 1)
    }

    /// Sends batches of one change each until the stream takes no more; returns how many.
    private func fill(
        _ stream: inout OutboundReplicationStream,
        bytes: Int,
        last: UInt64,
        after span: Nanoseconds = 0
    ) -> Int {
        var count = 0
        let now = self.now + span
        while let plan = stream.batchToSend(now: now, lastCommitted: last) {
            _ = stream.trackOutgoingBatch(
                upTo: Self.cursor(plan.from, plan.from),
                bytes: bytes,
                now: now
            )
            count += 1
        }
        return count
    }

    @Test(
        "repeated reports of one gap cause only one resend",
        arguments: [15, 1]
    )
    func echoes(answered: Int) {
        var stream = OutboundReplicationStream(from: .init())
        #expect(self.fill(&stream, bytes: 1, last: 16) == 16)
        let resent = (0..<answered).map { _ in
            _ = stream.handleSequenceGap(receivedUpTo: 0, sentAt: self.now)
            return self.fill(&stream, bytes: 1, last: 16, after: 1)
        }
        #expect(resent == [16] + Array(repeating: 0, count: answered - 1))
        // The second round lost its first too, however many of the first round were answered.
        _ = stream.handleSequenceGap(receivedUpTo: 0, sentAt: self.now + 1)
        #expect(self.fill(&stream, bytes: 1, last: 16, after: 2) == 16)
    }

    @Test("an outdated gap report is not treated as a loss of the receiver's state")
    func lateGap() {
        var stream = OutboundReplicationStream(from: .init())
        _ = self.fill(&stream, bytes: 1, last: 16)
        stream.handleLinkReset()
        _ = self.fill(&stream, bytes: 1, last: 16, after: 1)
        stream.acknowledge(upTo: 16)
        let isStillThere = stream.handleSequenceGap(receivedUpTo: 3, sentAt: self.now)
        #expect(isStillThere && stream.acknowledged.totals.changes == 16)
    }

    @Test("a gap report that an acknowledgement overtook is not treated as a loss")
    func overtakenGap() {
        var stream = OutboundReplicationStream(from: .init())
        _ = self.fill(&stream, bytes: 1, last: 16)
        stream.acknowledge(upTo: 8)
        let isStillThere = stream.handleSequenceGap(receivedUpTo: 3, sentAt: self.now)
        #expect(isStillThere)
        #expect(self.fill(&stream, bytes: 1, last: 16, after: 1) == 8)
        let isStillThereLater = stream.handleSequenceGap(receivedUpTo: 3, sentAt: self.now + 1)
        #expect(!isStillThereLater, "this batch was sent after the acknowledgement")
    }

    @Test("an unavailable receiver gets one batch at a time until it acknowledges")
    func untaken() {
        var stream = OutboundReplicationStream(from: .init())
        let bytes = stream.limits.batchBytesMax
        let window = self.fill(&stream, bytes: bytes, last: 100)
        stream.handleReceiverUnavailable()
        _ = stream.rewindIfTimedOut(now: self.now + stream.limits.timeout)
        #expect(window > 1 && self.fill(&stream, bytes: bytes, last: 100) == 1)
        stream.acknowledge(upTo: 1)
        #expect(self.fill(&stream, bytes: bytes, last: 100) == window)
    }

    @Test("the resend timeout backs off without progress and resets on an acknowledgement")
    func slowLink() {
        var stream = OutboundReplicationStream(from: .init())
        for ordinal in 1...6 as ClosedRange<UInt64> {
            _ = stream.trackOutgoingBatch(
                upTo: Self.cursor(ordinal, ordinal),
                bytes: 1,
                now: self.now
            )
        }
        var now = self.now
        for ordinal in 1...5 as ClosedRange<UInt64> {
            now = now + (stream.limits.timeout - 1)
            stream.acknowledge(upTo: ordinal)
            let isResent = stream.rewindIfTimedOut(now: now)
            #expect(!isResent, "batch \(ordinal) came in time")
        }
        var spans: [Nanoseconds] = []
        for _ in 0..<7 {
            let at = stream.timeoutAt!
            spans.append(at.since(now))
            now = at
            let isDue = stream.rewindIfTimedOut(now: now)
            #expect(isDue)
            _ = stream.trackOutgoingBatch(upTo: Self.cursor(6, 6), bytes: 1, now: now)
        }
        let first = stream.limits.timeout
        #expect(spans == [1, 2, 4, 8, 16, 32, 32].map { $0 * first })
        stream.acknowledge(upTo: 6)
        _ = stream.trackOutgoingBatch(upTo: Self.cursor(7, 7), bytes: 1, now: now)
        #expect(stream.timeoutAt == now + first, "it got on, and is as patient as at first")
    }

    @Test("a new leader with an old cursor does not send what the receiver has")
    func oldCursor() {
        var stream = OutboundReplicationStream(from: Self.cursor(10, 10))
        let isSent = stream.trackOutgoingBatch(upTo: Self.cursor(11, 11), bytes: 1, now: self.now)
        #expect(isSent)
        stream.acknowledge(upTo: 40)
        #expect(stream.acknowledged == Self.cursor(11, 11))
        let isSentAgain = stream.trackOutgoingBatch(
            upTo: Self.cursor(30, 30),
            bytes: 1,
            now: self.now
        )
        #expect(!isSentAgain)
        #expect(stream.acknowledged == Self.cursor(30, 30))
        let isNewSent = stream.trackOutgoingBatch(
            upTo: Self.cursor(41, 41),
            bytes: 1,
            now: self.now
        )
        #expect(isNewSent)
    }

    @Test("the cursor is recorded once a while, and its own records do not cause more")
    func recording() {
        var stream = OutboundReplicationStream(from: .init())
        let late = self.now + stream.limits.recordInterval
        #expect(stream.cursorToPersist(now: late) == nil)
        _ = stream.trackOutgoingBatch(upTo: Self.cursor(1, 1), bytes: 1, now: self.now)
        stream.acknowledge(upTo: 1)
        let cursor = stream.cursorToPersist(now: late)
        #expect(cursor == Self.cursor(1, 1))
        stream.didProposeCursor(Self.cursor(1, 1), now: late)
        stream.skipEntries(upTo: 2)
        #expect(stream.cursorToPersist(now: late + .seconds(60)) == nil)
        _ = stream.trackOutgoingBatch(upTo: Self.cursor(3, 2), bytes: 1, now: late)
        stream.acknowledge(upTo: 2)
        #expect(stream.cursorToPersist(now: late) == nil, "too early")
        stream.skipEntries(upTo: 1 + stream.limits.recordEntries)
        #expect(stream.cursorToPersist(now: late) != nil, "worth it for the log's sake")
        stream.didProposeCursor(stream.acknowledged, now: late)
        stream.skipEntries(upTo: stream.acknowledged.index + stream.limits.recordEntriesLate)
        #expect(stream.cursorToPersist(now: late) == nil, "more may follow")
        let later = late + stream.limits.recordIntervalLate
        #expect(stream.cursorToPersist(now: later) != nil, "nothing did")
    }

    @Test(
        "everything arrives once and in order over a link that loses, doubles and resets",
        arguments: 1...40
    )
    func lossyLink(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        // Some log entries are changes: the ordinal of each, or nil.
        var ordinals: [UInt64?] = []
        var changes: UInt64 = 0
        for _ in 0..<400 {
            let isChange = random.randomBool(3, outOf: 4)
            if isChange { changes += 1 }
            ordinals.append(isChange ? changes : nil)
        }
        var stream = OutboundReplicationStream(from: .init())
        var inbound = InboundReplicationCursors()
        var received: [UInt64] = []
        var now = Instant(nanoseconds: 1)
        var steps = 0
        while stream.acknowledged.totals.changes < changes {
            steps += 1
            guard steps < 50_000 else { Issue.record("no progress, seed \(seed)"); return }
            now = now + .milliseconds(100)
            if random.randomBool(1, outOf: 50) { stream.handleLinkReset() }
            _ = stream.rewindIfTimedOut(now: now)
            guard let plan = stream.batchToSend(now: now, lastCommitted: 400) else { continue }
            var cursor = ReplicationCursor(
                index: plan.from - 1,
                totals: LocalWriteTotals(changes: plan.previous)
            )
            for index in plan.from...min(400, plan.from + random.next(below: 8)) {
                cursor.index = index
                cursor.totals.changes = ordinals[Int(index) - 1] ?? cursor.totals.changes
            }
            guard cursor.totals.changes > plan.previous else {
                stream.skipEntries(upTo: cursor.index)
                continue
            }
            guard stream.trackOutgoingBatch(upTo: cursor, bytes: 1, now: now) else { continue }
            for _ in 0..<random.next(below: 3) {
                let verdict = inbound.classifyBatch(
                    source: RegionID(0),
                    epoch: 1,
                    previous: plan.previous,
                    upTo: cursor.totals.changes
                )
                let have = inbound.lastReceivedOrdinal(source: RegionID(0), epoch: 1)
                switch verdict {
                case .inOrder:
                    received += (have + 1)...cursor.totals.changes
                    inbound.advance(
                        to: .init(source: RegionID(0), epoch: 1, ordinal: cursor.totals.changes)
                    )
                case .duplicate: break
                case .gap(let have):
                    if random.randomBool(2, outOf: 3) {
                        let isKnown = stream.handleSequenceGap(receivedUpTo: have, sentAt: now)
                        #expect(isKnown)
                    }
                    continue
                }
                if random.randomBool(2, outOf: 3) {
                    stream.acknowledge(
                        upTo: inbound.lastReceivedOrdinal(source: RegionID(0), epoch: 1)
                    )
                }
            }
        }
        #expect(received == Array(1...changes))
    }
}
