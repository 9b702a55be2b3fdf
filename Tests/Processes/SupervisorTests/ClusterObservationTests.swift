import ClusterFiles
import ClusterReports
import ControlAPI
import Primitives
import Supervisor
import Testing

@Suite("What speaks against an upgrade") struct ClusterObservationTests {
    private static func program(_ written: UInt16, _ newest: UInt16) -> AtollBinary {
        AtollBinary(
            build: "0123456789ab",
            formats: FormatVersions(oldest: 10, written: written, newest: newest)
        )
    }

    /// Two nodes with which all is well.
    private func observation(_ program: AtollBinary = Self.program(10, 11)) -> UpgradeHealthReport {
        var filling = RebuildProgress()
        (filling.placed, filling.whole) = (5, 5)
        return UpgradeHealthReport(
            [("a", "b"), ("b", "a")].map { name, other in
                var report = NodeAPI.Status {
                    ($0.ready, $0.pid, $0.program.build) = (true, 7, program.build)
                }
                report.program.formats.oldest = program.formats.oldest
                report.program.formats.written = program.formats.written
                report.program.formats.newest = program.formats.newest
                report.program.agreed = [.init { ($0.node, $0.format) = (other, 10) }]
                (report.program.refusals, report.program.lastRefusal) = (1, "closed a stream")
                return .init(name, report: report, rebuildProgress: filling)
            }
        )
    }

    @Test("every unhealthy or unknown node state is reported as a problem") func doubts() {
        #expect(self.observation().problems == [])
        let cases: [(String, (inout UpgradeHealthReport) -> Void)] = [
            ("a is not running: exit status 1", { $0.nodes[0].lastExit = "exit status 1" }),
            ("a does not respond", { $0.nodes[0].report = nil }),
            ("a cannot write: full", { $0.nodes[0].report?.diskError = "full" }),
            ("a has no catalog leader", { $0.nodes[0].report?.ready = false }),
            ("a has not negotiated a format with b", { $0.nodes[0].report?.program.agreed = [] }),
            (
                "east has 2 partitions without a leader",
                { $0.leaderless = [("east", 2), ("west", 0)] }
            ),
            (
                "b has not caught up: 4 of 5 replicas in sync",
                { $0.nodes[1].rebuildProgress?.whole = 4 }
            ),
            ("b has not caught up: no replica status", { $0.nodes[1].rebuildProgress = nil }),
        ]
        for (doubt, change) in cases {
            var observation = self.observation()
            change(&observation)
            #expect(observation.problems == [doubt])
        }
    }

    @Test("a binary must read what nodes hold, and write what they read") func formats() {
        #expect(self.observation().incompatibility(with: Self.program(10, 10)) == nil)
        #expect(self.observation().incompatibility(with: Self.program(11, 12)) == nil)
        #expect(
            self.observation().incompatibility(with: Self.program(12, 12))
                == "it writes format 12, and a reads formats 10 to 11"
        )
        #expect(
            self.observation(Self.program(11, 11)).incompatibility(with: Self.program(10, 10))
                == "the data of a is in format 11, and it reads format 10"
        )
    }

    @Test("newly rejected peer connections are reported, also after a restart") func rejections() {
        var later = self.observation()
        #expect(later.rejectedPeerConnections(since: self.observation()) == [])
        later.nodes[0].report?.pid = 8
        later.nodes[1].report?.program.refusals = 2
        #expect(
            later.rejectedPeerConnections(since: self.observation()) == [
                "a closed a stream", "b closed a stream",
            ]
        )
    }
}
