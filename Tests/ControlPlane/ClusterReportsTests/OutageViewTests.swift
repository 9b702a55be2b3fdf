import ClusterReports
import CommandKit
import ControlAPI
import Dashboard
import Testing

@Suite("The result of an outage in words") struct OutageViewTests {
    private static func figure(
        _ name: String,
        _ text: String,
        unit: OutageResult.Unit = .seconds,
        value: Double? = 1,
        why: String? = nil
    ) -> OutageResult.Figure {
        .init { ($0.name, $0.text, $0.unit, $0.value, $0.why) = (name, text, unit, value, why) }
    }

    private var outage: OutageResult {
        var outage = OutageResult { ($0.number, $0.measuredUntil) = (2, 12) }
        outage.causes = [.init { ($0.fault, $0.title) = ("f1", "region-down us-east-1 dead") }]
        outage.figures = [
            Self.figure("rto", "≥ 12.0 s", why: "service had not returned"),
            Self.figure("rpo", "38 ms"), Self.figure("rpo", "3", unit: .count),
            Self.figure("lost", "unknown", unit: .count, value: nil, why: "not healed yet"),
        ]
        outage.moves = [
            .init {
                ($0.clients, $0.from, $0.to) = ("us-east-1", "us-east-1", "eu-west-1")
                ($0.noticedAt, $0.at) = (1, 2.5)
            }
        ]
        return outage
    }

    private func election(_ partition: Int, after seconds: Double?) -> OutageResult.Election {
        .init {
            ($0.table, $0.partition, $0.from) = ("orders", partition, "us-east-1-a")
            ($0.to, $0.unavailable) = (seconds.map { _ in "us-east-1-b" }, seconds)
        }
    }

    @Test("a bound or an unknown value is shown as such, with its reason")
    func live() {
        #expect(
            OutageView(self.outage, .plain).text == """
                Outage 2 (ongoing, as of 12.0 s): region-down us-east-1 dead
                  RTO           ≥ 12.0 s  service had not returned
                  RPO           38 ms     age of the oldest unreplicated write at the fault
                  Unreplicated  3         acknowledged writes not replicated at the fault
                  Lost          unknown   not healed yet
                  Clients of us-east-1 moved to eu-west-1 at 2.5 s (noticed at 1.0 s).

                """
        )
        #expect(
            OutageView(self.outage, .plain).lines(fitting: 4)[1]
                == "  RTO ≥ 12.0 s  RPO 38 ms  Unreplicated 3  Lost unknown"
        )
    }

    @Test("the longest elections are listed, and a partition without a leader has no time")
    func elections() {
        var outage = self.outage
        outage.elections = (1...8).map { self.election($0, after: Double($0)) }
        var lines = OutageSummary(outage).elections
        #expect(lines[0] == "8 partitions lost their leaders; keys unavailable for up to 8.0 s.")
        #expect(lines[1] == "orders partition 8: us-east-1-a → us-east-1-b, unavailable 8.0 s")
        #expect(lines.last == "2 more: atoll load status --json")
        outage.elections.append(self.election(9, after: nil))
        lines = OutageSummary(outage).elections
        #expect(lines[0] == "9 partitions lost their leaders; 1 without a new one.")
        #expect(lines[1] == "orders partition 9: us-east-1-a → no leader")
    }

    @Test("long text fits 80 columns, and control characters never reach the terminal")
    func width() {
        var outage = self.outage
        let long = String(repeating: "a long reason ", count: 20) + "\u{1B}[2J"
        (outage.causes[0].title, outage.figures[0].why, outage.notes) = (long, long, [long])
        outage.elections = [self.election(1, after: 1)]
        outage.elections[0].table = String(repeating: "t", count: 255)
        for line in OutageView(outage, .plain).lines {
            #expect(TerminalText.displayWidth(of: line) <= 80 && !line.contains("\u{1B}"))
        }
    }

    @Test("live views drop a final result after five minutes, but never an unfinished one")
    func recent() {
        var status = SupervisorAPI.LoadGeneratorStatus { $0.outages = [self.outage] }
        let isShown = { (status: SupervisorAPI.LoadGeneratorStatus) in
            [300, 400].map { status.recentOutage(now: $0 * 1_000_000_000) != nil }
        }
        #expect(isShown(status) == [true, true])
        status.outages?[0].state = .final
        #expect(isShown(status) == [true, false])
    }
}
