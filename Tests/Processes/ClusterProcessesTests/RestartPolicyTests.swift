import ClusterProcesses
import Primitives
import Testing

@Suite("A process that ended is started again") struct RestartPolicyTests {
    @Test("at once, then later and later while it does not last, and at once after a good life")
    func pauses() {
        var policy = RestartPolicy()
        #expect(policy.ended(after: .seconds(3_600)) == 0)
        let pauses = (0..<10).map { _ in policy.ended(after: .milliseconds(20)) / 1_000_000 }
        #expect(pauses == [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000, 10_000])
        #expect(policy.endsInARow == 11)
        #expect(policy.ended(after: RestartPolicy.lastingLife) == 0)
        #expect(policy.endsInARow == 1)
    }

    @Test("a first end soon after the start is no row yet") func firstEnd() {
        var policy = RestartPolicy()
        #expect(policy.ended(after: 0) == 0)
        #expect(policy.ended(after: 0) == RestartPolicy.firstPause)
    }

    @Test("no number of ends leads to more than the longest pause") func bounded() {
        var policy = RestartPolicy()
        for _ in 0..<1_000 { #expect(policy.ended(after: 0) <= RestartPolicy.pauseMax) }
    }
}
