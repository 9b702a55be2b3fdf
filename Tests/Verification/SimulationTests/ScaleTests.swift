import Primitives
import Simulation
import Testing

/// Holds the formulas of scripts/bench.d/README.md at sizes that are quick to run.
@Suite("What a cluster costs", .simulatesClusters)
struct ScaleTests {
    @Test("messages, streams and records follow the formulas", arguments: zip([2, 8], [5, 3]))
    func formulas(regions: Int, nodes: Int) throws {
        var size = ScalabilityBenchmark.ClusterSize(regions: regions, nodesPerRegion: nodes)
        size.writesPerSecond = 20
        let study = ScalabilityBenchmark(size)
        var sent: [ScalabilityBenchmark.BenchmarkPhase: MessageCountsByPurpose] = [:]
        try study.run { sent[$0.step] = $0.sent }
        let all = regions * nodes
        #expect(study.streams.open == all * (all - 1))
        #expect(study.recordBytes == 92 + 34 * regions)

        // In three seconds a node sends 18 heartbeats to each peer, which acknowledges them.
        let idle = try #require(sent[.idle])
        #expect(idle[.greetings].messages == 36 * all * (nodes - 1))
        #expect(idle[.greetings].bytes == 25 * idle[.greetings].messages)
        for purpose in MessageCountsByPurpose.Purpose.allCases where purpose != .greetings {
            #expect(idle[purpose].messages == 0, "\(purpose)")
        }

        let writes = size.writesPerSecond * ScalabilityBenchmark.writeSeconds
        let written = try #require(sent[.writes])
        #expect(written[.replication].messages == writes * 2 * (regions - 1))
        #expect((4 * regions...9 * regions).contains(written[.partitions].messages / writes))

        let records = try #require(sent[.replica])[.records].messages
        #expect((5 * regions * regions...8 * regions * regions + 40).contains(records))
    }
}
