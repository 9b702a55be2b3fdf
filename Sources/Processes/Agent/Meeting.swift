import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import HTTPClient
import Primitives
import Topology

/// What an agent asks the others before it starts its node: what its disk is, and what time it is.
@MainLoop final class Meeting {
    private typealias Answer = (report: AgentReport?, trouble: String)

    private static let patienceMilliseconds: UInt64 = 3_000
    /// Of a clock; the fastest counts.
    private static let readings = 5
    /// While one is absent it is asked alone, and all others only every so many times.
    private static let roundsApart = 10
    /// The cluster's clock counts from 2020, so that it starts out alike on hosts that are well
    /// kept, and what lies between it and 1970 stays positive.
    private static let clockZero: Nanoseconds = .seconds(1_577_836_800)

    private let settings: AgentSettings
    private let loop: EventLoop
    private let http: HTTPClient
    private let own: Int
    /// Added to the loop's clock it gives the cluster's.
    private(set) var origin: UInt64
    private(set) var isClockSet = false
    /// The last start that the others know of the disk that it was held for.
    private var known: (disk: String, start: UInt32) = ("", 0)
    /// Why it is not over, to follow "its agent".
    private(set) var hindrance = "is contacting the other agents"
    private var absent: (node: Int, times: Int)?
    /// Its list is beyond doubt; until then it is held again from time to time.
    private(set) var isConfirmed = false

    init(_ settings: AgentSettings, on loop: EventLoop) {
        self.settings = settings
        self.loop = loop
        self.http = HTTPClient(loop)
        self.own = Int(settings.node.id.index)
        // A process may be put aside between two readings.
        let readings = (0..<Self.readings).map { _ in (loop.now, TimeText.now, loop.now) }
        let (before, wall, _) = readings.min { $0.2 - $0.0 < $1.2 - $1.0 } ?? readings[0]
        self.origin = UInt64(clamping: Int128(wall) - Int128(Self.clockZero + before))
    }

    /// Asks once; nil, after a pause, while that is not known.
    func hold(as report: AgentReport) async -> Founding? {
        if let (node, times) = self.absent, times < Self.roundsApart,
            await self.ask([node])[0].report == nil
        {
            self.absent = (node, times + 1)
            return await self.pause(milliseconds: 150)
        }
        self.absent = nil
        var answers = await self.ask(Array(self.settings.topology.nodes.indices))
        answers[self.own].report = report
        let reports = answers.map(\.report)
        let words = reports.map { $0.map { Founding.Word(disk: $0.disk, founders: $0.founders) } }
        let founding = Founding(of: self.own, in: self.settings.region, among: words)
        self.isConfirmed = Founding.isConfirmed(self.own, among: words)
        switch founding {
        case .waits(let absent):
            self.hindrance =
                "cannot bootstrap the cluster yet: waiting for " + self.names(absent, answers)
            self.absent = (absent[0], 0)
            // All ask all.
            return await self.pause(milliseconds: 10 * UInt64(reports.count))
        case .doubts(let apart):
            self.hindrance =
                "is waiting for a majority of its region, including " + self.names(apart, answers)
            return await self.pause(milliseconds: 200 + 10 * UInt64(reports.count))
        case .foreign:
            self.hindrance =
                "has data from before the cluster was reset: stop the agent and delete its data "
                + "directory"
            await self.loop.sleep(milliseconds: 2_000)
            return .foreign
        case .founds, .rejoins, .goesOn:
            let (node, ledgers) = (self.settings.node.name, reports.compactMap { $0?.starts })
            self.known = (
                report.disk,
                ledgers.map { KnownStarts($0).last(of: node, disk: report.disk) }.max() ?? 0
            )
            if !self.isClockSet { await self.setClock(among: reports) }
            return self.isClockSet ? founding : nil
        }
    }

    func lastStart(of disk: String) -> UInt32 {
        self.known.disk == disk ? self.known.start : 0
    }

    private func names(_ nodes: [Int], _ answers: [Answer]) -> String {
        let (first, answer) = (self.settings.topology.nodes[nodes[0]], answers[nodes[0]])
        let trouble =
            answer.report == nil ? answer.trouble : "it belongs to a different cluster instance"
        return "the agent of \(first.name) on \(first.host ?? "?") (\(trouble))"
            + (nodes.count > 1 ? ", and for \(nodes.count - 1) more" : "")
    }

    private func pause(milliseconds: UInt64) async -> Founding? {
        await self.loop.sleep(milliseconds: milliseconds)
        return nil
    }

    private func question(to node: Int) -> HTTPClient.Request {
        let (port, patience) = (self.settings.agentPorts[node], Self.patienceMilliseconds)
        return AgentAPI.report.request(port: port, timeoutMilliseconds: patience)
    }

    /// What agents of this cluster report, and why one does not.
    private func ask(_ nodes: [Int]) async -> [Answer] {
        await self.http.gather(nodes.map(self.question)).map { result in
            switch result {
            case .failure(let failure): return (nil, failure.description)
            case .success(let answer):
                let report = AgentReport(response: answer.json)
                let isOurs = report?.shape == self.settings.shape
                return isOurs ? (report, "") : (nil, "it " + AgentReport.otherShape)
            }
        }
    }

    /// Takes the clock of the first agent whose node goes by it already; before there is one, that
    /// of the first who is heard.
    private func setClock(among reports: [AgentReport?]) async {
        let first =
            reports.firstIndex { $0?.isClockSet == true } ?? reports.firstIndex { $0 != nil }
        guard let first, first != self.own else { return self.isClockSet = true }
        var gauge = ClockGauge()
        for _ in 0..<Self.readings {
            guard let answer = try? await self.http.send(self.question(to: first)).get(),
                let report = AgentReport(response: answer.json)
            else { return }
            let at = answer.arrivedAt
            gauge.take(report.clockNs, own: at, roundTrip: answer.roundTrip, now: at)
        }
        guard let offset = gauge.offset(now: self.loop.now) else { return }
        self.isClockSet = true
        let lead = offset - ClockOffset(Int64(clamping: self.origin), error: 0)
        // Hosts whose clocks are well kept stay with their own, which is better than any that is
        // measured over a long way.
        guard lead.isCertain else { return }
        self.settings.say(
            "uses the other agents' clock for measurements: \(lead.text) relative to this host"
        )
        self.origin = UInt64(clamping: offset.nanoseconds)
    }
}
