import ClusterProcesses
import Primitives
import Testing

@Suite("A process that ended is started again") struct RestartPolicyTests {
    @Test("restart delays grow exponentially and reset after a healthy uptime")
    func pauses() {
        var policy = RestartPolicy()
        #expect(policy.recordExit(after: .seconds(3_600)) == 0)
        let pauses = (0..<10).map { _ in policy.recordExit(after: .milliseconds(20)) / 1_000_000 }
        #expect(pauses == [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000, 10_000])
        #expect(policy.consecutiveExits == 11)
        #expect(policy.recordExit(after: RestartPolicy.healthyUptime) == 0)
        #expect(policy.consecutiveExits == 1)
    }

    @Test("the first early exit restarts without a delay") func firstEnd() {
        var policy = RestartPolicy()
        #expect(policy.recordExit(after: 0) == 0)
        #expect(policy.recordExit(after: 0) == RestartPolicy.firstPause)
    }

    @Test("the restart delay never exceeds its maximum") func bounded() {
        var policy = RestartPolicy()
        for _ in 0..<1_000 { #expect(policy.recordExit(after: 0) <= RestartPolicy.pauseMax) }
    }
}
