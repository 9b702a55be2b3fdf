import Primitives
import Testing

@Suite("Changes wait before they are sent") struct ReplicationDelayTests {
    private let delay = ReplicationDelay(delay: .milliseconds(400), jitter: .milliseconds(300))

    /// Waits of changes a millisecond apart, each behind those before it.
    private func waits(way: UInt64) -> [Nanoseconds] {
        var last = Instant.zero
        return (0..<60_000 as Range<UInt64>).map { step in
            let committed = Instant(nanoseconds: .seconds(5) + step * .milliseconds(1))
            last = max(last, self.delay.earliestSendTime(committedAt: committed, link: way))
            return last.since(committed)
        }
    }

    @Test("waits lie between the delay and the delay with its jitter, and fill that evenly")
    func range() {
        let sorted = self.waits(way: 7).sorted()
        #expect(sorted[0] >= self.delay.delay && sorted[sorted.count - 1] <= self.delay.longest)
        // Keeping the order costs a twentieth of the jitter.
        let median = sorted[sorted.count / 2]
        #expect(median > .milliseconds(500) && median < .milliseconds(620), "\(median)")
    }

    @Test(
        "each half-life of the tail halves the share of longer waits",
        arguments: 1...5 as ClosedRange<UInt64>
    )
    func tail(halfLives: UInt64) {
        let delay = ReplicationDelay(delay: .milliseconds(300), tail: .milliseconds(100))
        let committed = Instant(nanoseconds: .seconds(5))
        let waits = (0..<64_000 as Range<UInt64>).map {
            delay.earliestSendTime(committedAt: committed, link: $0).since(committed)
        }
        let count = waits.count { $0 > delay.delay + halfLives * delay.tail }
        let expected = 64_000 >> Int(halfLives)
        #expect(abs(count - expected) < expected / 10)
        #expect(waits.allSatisfy { (delay.delay...delay.longest).contains($0) })
    }

    @Test("delays are deterministic for a link and differ between links")
    func purity() {
        #expect(self.waits(way: 7) == self.waits(way: 7))
        #expect(self.waits(way: 7) != self.waits(way: 8))
        let committed = Instant(nanoseconds: 5)
        #expect(
            ReplicationDelay.none.earliestSendTime(committedAt: committed, link: 1) == committed
        )
    }
}
