import Primitives
import Testing

@Suite("A link that changes") struct LinkTests {
    private static let size = 1_000
    private static let count = 10

    /// Of ten frames of a second's bandwidth each; none of them is through.
    private let sentAt = Instant(nanoseconds: .seconds(100))
    private let now = Instant(nanoseconds: .seconds(105))

    /// When what waited is delivered after the change, in seconds from then on.
    private func delays(after settings: LinkSettings) -> [UInt64] {
        var link = EmulatedLink(LinkSettings(bandwidth: UInt64(Self.size)), seed: 1)
        for _ in 0..<Self.count { _ = link.deliveryTime(sentAt: self.sentAt, size: Self.size) }
        link.updateSettings(settings, now: self.now)
        return (0..<Self.count).compactMap { _ in
            let at = link.deliveryTime(sentAt: self.sentAt, size: Self.size)
            return at.map { $0 > self.now ? $0.since(self.now) / .seconds(1) : 0 }
        }
    }

    @Test("removing a bandwidth limit releases all queued frames at once") func wide() {
        #expect(self.delays(after: .instant) == Array(repeating: 0, count: Self.count))
    }

    @Test("queued frames stay paced while a bandwidth limit remains") func narrow() {
        let settings = LinkSettings(latency: .milliseconds(10), bandwidth: UInt64(Self.size))
        #expect(self.delays(after: settings) == Array(1...UInt64(Self.count)))
    }
}
