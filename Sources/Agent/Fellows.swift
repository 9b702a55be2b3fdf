import EventLoop
import Fleet
import HTTP

/// The agents of a cluster, as one of them asks the others before it starts its node.
@FleetLoop struct Fellows {
    let http: HTTPClient
    /// By node.
    let ports: [UInt16]
    let own: Int

    private static let patienceMilliseconds: UInt64 = 1_500
    /// Of a clock; the fastest counts.
    private static let readings = 5

    private func question(to node: Int) -> HTTPClient.Request {
        let patience = Self.patienceMilliseconds
        return .init("GET", AgentOrder.path, port: self.ports[node], timeoutMilliseconds: patience)
    }

    /// What each agent of this cluster reports, and why one does not.
    func ask(shape: String) async -> [(report: AgentReport?, trouble: String)] {
        await self.http.gather(self.ports.indices.map(self.question)).map { result in
            switch result {
            case .failure(let failure): return (nil, failure.description)
            case .success(let answer):
                let report = answer.json.flatMap(AgentReport.init)
                return report?.shape == shape ? (report, "") : (nil, "it " + AgentReport.otherShape)
            }
        }
    }

    /// How far the cluster's clock is ahead of the loop's; nil where it is this agent's own.
    ///
    /// The cluster's is that of the first agent whose node goes by it already; before there is
    /// one, that of the first who is heard.
    func clock(_ reports: [AgentReport?]) async -> ClockOffset? {
        let first =
            reports.firstIndex { $0?.isClockSet == true } ?? reports.firstIndex { $0 != nil }
        guard let first, first != self.own else { return nil }
        var gauge = ClockGauge()
        var now: UInt64 = 0
        for _ in 0..<Self.readings {
            guard let answer = try? await self.http.send(self.question(to: first)).get(),
                let report = answer.json.flatMap(AgentReport.init)
            else { break }
            now = answer.arrivedAt
            gauge.take(report.clock, own: now, roundTrip: answer.roundTrip, now: now)
        }
        return gauge.offset(now: now)
    }
}
