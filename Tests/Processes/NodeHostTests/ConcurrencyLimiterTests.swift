import EventLoop
import Foundation
import NodeHost
import TestSupport
import Testing

/// Each limiter stands for one node, and all share a folder as the nodes of a host do.
@Suite("Reserved concurrency") final class ConcurrencyLimiterTests {
    private let loop: EventLoop
    private let path = NSTemporaryDirectory() + "/atoll-tickets-" + UUID().uuidString
    private var begun: [UInt64] = []
    private var leaseless: Set<UInt64> = []

    init() throws { self.loop = try EventLoop() }

    deinit { try? FileManager.default.removeItem(atPath: self.path) }

    private func node(lease: UInt64 = 600_000_000_000) -> ConcurrencyLimiter {
        ConcurrencyLimiter(self.loop, FileSemaphore(path: self.path, runningLease: lease)) {
            [unowned self] in !self.leaseless.contains($0)
        }
    }

    private func call(
        _ id: UInt64,
        on node: ConcurrencyLimiter,
        of name: String = "f",
        limit: Int = 1
    ) {
        node.enqueue(id, of: name, limit: limit) { [unowned self] in self.begun.append(id) }
    }

    @Test("nodes share a function's slots, and other functions have their own") func limit() {
        let (one, other) = (self.node(), self.node())
        self.call(1, on: one, limit: 2)
        self.call(2, on: other, limit: 2)
        self.call(3, on: other, limit: 2)
        self.call(4, on: other, of: "g")
        #expect(self.begun == [1, 2, 4])
        one.release(1)
        #expect(self.loop.run { self.begun == [1, 2, 4, 3] })
        for node in [one, other] { node.close() }
    }

    @Test("a node with a backlog lets a waiting node go first") func turns() {
        let (busy, other) = (self.node(), self.node())
        self.call(1, on: busy)
        self.call(2, on: busy)
        self.call(3, on: other)
        busy.release(1)
        #expect(self.loop.run { self.begun == [1, 3] })
        other.release(3)
        #expect(self.loop.run { self.begun == [1, 3, 2] })
        for node in [busy, other] { node.close() }
    }

    @Test("a canceled call and one without a lease neither begin nor block others") func skipped() {
        let (one, other) = (self.node(), self.node())
        for id in [1, 2, 3] as [UInt64] { self.call(id, on: one) }
        self.leaseless = [3]
        one.release(2)
        one.release(1)
        self.call(4, on: other)
        other.release(4)
        #expect(self.begun == [1, 4])
        self.leaseless = []
        #expect(self.loop.run { self.begun == [1, 4, 3] })
        for node in [one, other] { node.close() }
    }

    @Test("a stopped node's slot stays taken until its lease expires") func expiry() {
        let (stopped, patient, impatient) = (self.node(), self.node(), self.node(lease: 20_000_000))
        self.call(1, on: stopped)
        stopped.close()
        self.call(2, on: patient)
        #expect(self.begun == [1])
        patient.close()
        self.call(3, on: impatient)
        #expect(self.loop.run { self.begun == [1, 3] })
        impatient.close()
    }

    @Test("without a usable folder, each node still keeps the limit") func noFolder() {
        let node = ConcurrencyLimiter(self.loop, FileSemaphore(path: "/dev/null/x")) { _ in true }
        self.call(1, on: node)
        self.call(2, on: node)
        #expect(self.begun == [1])
        node.release(1)
        #expect(self.begun == [1, 2])
        node.close()
    }
}
