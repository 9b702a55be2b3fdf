import ClusterProcesses
import Primitives
import Testing

@Suite("A process that ended is started again") struct RestartPolicyTests {
    @Test("at once, then later and later while it does not last, and at once after a good life")
    func pauses() {
        var policy = RestartPolicy()
        #expect(policy.recordExit(after: .seconds(3_600)) == 0)
        let pauses = (0..<10).map { _ in policy.recordExit(after: .milliseconds(20)) / 1_000_000 }
        #expect(pauses == [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000, 10_000])
        #expect(policy.consecutiveExits == 11)
        #expect(policy.recordExit(after: RestartPolicy.healthyUptime) == 0)
        #expect(policy.consecutiveExits == 1)
    }

    @Test("a first end soon after the start is no row yet") func firstEnd() {
        var policy = RestartPolicy()
        #expect(policy.recordExit(after: 0) == 0)
        #expect(policy.recordExit(after: 0) == RestartPolicy.firstPause)
    }

    @Test("no number of ends leads to more than the longest pause") func bounded() {
        var policy = RestartPolicy()
        for _ in 0..<1_000 { #expect(policy.recordExit(after: 0) <= RestartPolicy.pauseMax) }
    }
}
