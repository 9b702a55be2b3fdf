import ClusterCommands
import ControlAPI
import JSON
import Primitives
import Testing

@Suite("The refill of a node without its disk ends, or tells what it waits for") struct RebuildTests
{
    private func copies(
        _ whole: Int?,
        bytes: Int = 40,
        heldBy: [String] = [],
        leaderless: String? = nil,
        isLost: Bool = false
    ) -> ReplicaHealthStatus {
        var node = ReplicaHealthStatus.Node {
            ($0.name, $0.region, $0.heldBy) = ("us-a", "us", heldBy)
        }
        if let whole {
            node.copies = RebuildProgress {
                ($0.placed, $0.whole) = (4, whole)
                ($0.bytes, $0.bytesWhole) = (UInt64(bytes), UInt64(bytes / 4 * whole))
            }
        }
        let other = ReplicaHealthStatus.Node {
            ($0.name, $0.region, $0.heldBy) = ("us-b", "us", ["f9"])
        }
        var status = ReplicaHealthStatus { $0.nodes = [node, other] }
        if let leaderless {
            status.leaderless = [
                .init { ($0.region, $0.text, $0.lost) = ("us", leaderless, isLost) }
            ]
        }
        return status
    }

    /// What is said at each second, and how it ends.
    private func stage(_ responses: [(at: UInt64, status: ReplicaHealthStatus)])
        -> RebuildProgressTracker.Stage
    {
        var progress = RebuildProgressTracker(of: ["us-a"], now: 0)
        for (at, status) in responses {
            let stage = progress.updateStage(status, now: .seconds(at))
            guard stage == .inFlight else { return stage }
        }
        return .inFlight
    }

    @Test("a rebuild completes when all replicas are in sync, and is stuck without progress")
    func whole() {
        #expect(self.stage([(1, self.copies(0)), (200, self.copies(4))]) == .complete)
        #expect(self.stage([(1, self.copies(0)), (290, self.copies(1))]) == .inFlight)
        #expect(self.stage([(1, self.copies(0)), (302, self.copies(0))]) == .stuck([]))
    }

    @Test("a rebuild blocked by another fault is reported with the command that heals it")
    func held() {
        #expect(
            self.stage([(0, self.copies(nil, heldBy: ["f2", "f3"]))])
                == .stuck([
                    "us-a is not running because of f2, f3; heal that too: atoll heal f2"
                ])
        )
    }

    @Test("a silent node or a missing leader counts as stuck after a grace period")
    func hindered() {
        let silent = self.copies(nil)
        #expect(self.stage([(1, silent), (4, silent)]) == .inFlight)
        #expect(self.stage([(1, silent), (7, silent)]) == .stuck(["us-a does not respond"]))
        let election = self.copies(1, leaderless: "no leader")
        #expect(self.stage([(1, election), (5, election), (6, self.copies(4))]) == .complete)
        #expect(self.stage([(1, election), (7, election)]) == .stuck(["no leader"]))
        let lost = self.copies(1, leaderless: "gone", isLost: true)
        #expect(self.stage([(1, lost)]) == .stuck(["gone"]))
    }

    @Test("client writes are not rebuild progress, but a node that responds again is")
    func writes() {
        let election = "no leader"
        let growing = (1...7).map { second in
            (
                at: UInt64(second),
                status: self.copies(1, bytes: 40 + 4 * second, leaderless: election)
            )
        }
        #expect(self.stage(growing) == .stuck(["no leader"]))
        #expect(self.stage(Array(growing.dropLast())) == .inFlight)
        let back = [(at: UInt64(5), status: self.copies(nil)), (at: 6, status: growing[0].status)]
        #expect(self.stage(back + [(at: 10, status: growing[6].status)]) == .inFlight)
    }

    @Test("an incomplete rebuild exits with 1 unless --force accepted the loss")
    func exitCodes() {
        func code(whole: Bool, expected: String) -> Int32 {
            let measurement = FaultEffectMeasurement(
                "us-a",
                before: "",
                after: "",
                expected: expected,
                ok: true
            )
            return FaultCommand.exitCode(
                .init { $0.measurements = [measurement] },
                isRebuilt: whole
            )
        }
        #expect(code(whole: true, expected: "another process") == 0)
        #expect(code(whole: false, expected: "another process") == 1)
        #expect(code(whole: false, expected: "as --force allows") == 0)
    }
}
