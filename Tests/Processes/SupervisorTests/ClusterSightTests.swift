import ClusterFiles
import ClusterReports
import ControlAPI
import Primitives
import Supervisor
import Testing

@Suite("What speaks against an upgrade") struct ClusterSightTests {
    private static func program(_ written: UInt16, _ newest: UInt16) -> Program {
        Program(
            build: "0123456789ab",
            formats: Formats(oldest: 10, written: written, newest: newest)
        )
    }

    /// Two nodes with which all is well.
    private func sight(_ program: Program = Self.program(10, 11)) -> ClusterSight {
        var filling = RebuildProgress()
        (filling.placed, filling.whole) = (5, 5)
        return ClusterSight(
            [("a", "b"), ("b", "a")].map { name, other in
                var report = NodeAPI.Status {
                    ($0.ready, $0.pid, $0.program.build) = (true, 7, program.build)
                }
                report.program.formats.oldest = program.formats.oldest
                report.program.formats.written = program.formats.written
                report.program.formats.newest = program.formats.newest
                report.program.agreed = [.init { ($0.node, $0.format) = (other, 10) }]
                (report.program.refusals, report.program.lastRefusal) = (1, "closed a stream")
                return .init(name, report: report, filling: filling)
            }
        )
    }

    @Test("whatever is not known to be well") func doubts() {
        #expect(self.sight().doubts == [])
        let cases: [(String, (inout ClusterSight) -> Void)] = [
            ("a is not running: exit status 1", { $0.nodes[0].end = "exit status 1" }),
            ("a does not respond", { $0.nodes[0].report = nil }),
            ("a cannot write: full", { $0.nodes[0].report?.diskError = "full" }),
            ("a has no catalog leader", { $0.nodes[0].report?.ready = false }),
            ("a has not negotiated a format with b", { $0.nodes[0].report?.program.agreed = [] }),
            ("east has 2 partitions without a leader", { $0.unled = [("east", 2), ("west", 0)] }),
            ("b has not caught up: 4 of 5 replicas in sync", { $0.nodes[1].filling?.whole = 4 }),
            ("b has not caught up: no replica status", { $0.nodes[1].filling = nil }),
        ]
        for (doubt, change) in cases {
            var sight = self.sight()
            change(&sight)
            #expect(sight.doubts == [doubt])
        }
    }

    @Test("a binary must read what nodes hold, and write what they read") func formats() {
        #expect(self.sight().objection(to: Self.program(10, 10)) == nil)
        #expect(self.sight().objection(to: Self.program(11, 12)) == nil)
        #expect(
            self.sight().objection(to: Self.program(12, 12))
                == "it writes format 12, and a reads formats 10 to 11"
        )
        #expect(
            self.sight(Self.program(11, 11)).objection(to: Self.program(10, 10))
                == "the data of a is in format 11, and it reads format 10"
        )
    }

    @Test("a stream that was refused since, by the same process or a new one") func refusals() {
        var later = self.sight()
        #expect(later.refusals(since: self.sight()) == [])
        later.nodes[0].report?.pid = 8
        later.nodes[1].report?.program.refusals = 2
        #expect(later.refusals(since: self.sight()) == ["a closed a stream", "b closed a stream"])
    }
}
