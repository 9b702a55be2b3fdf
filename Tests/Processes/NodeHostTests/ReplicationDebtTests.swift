import NodeHost
import Primitives
import RaftGroups
import Testing

@Suite("Replication debt") struct ReplicationDebtTests {
    enum Destination: CaseIterable { case healthy, paused, slow, silent, impairedLink }

    /// One stream on a link with a round trip of 100 ms.
    private struct Sender {
        var meter = ReplicationDebt()
        var backlog = WriteLoad.Backlog(of: PartitionID(1), to: RegionID(1))
        var now = Instant.zero

        /// Takes 100 samples of a backlog that changes by `growth`, and returns the debts.
        mutating func send(to destination: Destination, growth: Int) -> [Double] {
            (0..<100).map { _ in
                self.now = self.now + .milliseconds(100)
                self.backlog.bytes += growth
                if destination != .silent { self.backlog.acknowledged += 1 }
                let age = Nanoseconds.milliseconds(destination == .slow ? 900 : 90)
                self.backlog.batchAge = destination == .paused ? nil : age
                return self.meter.update([self.backlog], now: self.now) { _ in
                    destination == .impairedLink ? nil : Nanoseconds.milliseconds(100)
                }
            }
        }
    }

    @Test("a backlog to a healthy region is debt until it drains")
    func healthy() {
        var sender = Sender()
        #expect(sender.send(to: .healthy, growth: 1 << 20)[99] > 2)
        #expect(sender.send(to: .healthy, growth: -(1 << 20))[99] == 0)
    }

    @Test("a fault makes no debt, even after the heal, and suspends earlier debt")
    func faults() {
        for fault in Destination.allCases where fault != .healthy {
            var sender = Sender()
            #expect(sender.send(to: fault, growth: 1 << 20).max() == 0)
            #expect(sender.send(to: .healthy, growth: -1_000).max() == 0)
            #expect(sender.send(to: .healthy, growth: 1 << 20)[99] > 2)
            #expect(sender.send(to: fault, growth: 1 << 20)[5...].max() == 0)
        }
    }
}
