import CommandKit
import Primitives

/// A fault on links alone: it changes the plan, brings the nodes on both ends into that state and
/// probes a sample of the links.
protocol LinkFault: Fault {
    var links: [DirectedLink: LinkSettings] { get }
}

extension LinkFault {
    func enter(_ id: Int, into plan: inout FaultPlan) { plan.links.add(fault: id, self.links) }

    @FleetLoop func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError)
        -> [Measurement]
    {
        let survey = await fleet.survey(self.links.keys)
        self.enter(id, into: &fleet.plan)
        return try await fleet.settle(self.links.keys, survey)
    }

    @FleetLoop func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement]
    {
        let survey = await fleet.survey(self.links.keys, count: 2)
        fleet.plan.links.remove(fault: id)
        return try await fleet.settle(self.links.keys, survey)
    }
}

extension Supervisor {
    /// Links of which a sample was probed before they change.
    struct LinkSurvey {
        var sample: [DirectedLink]
        var former: [LinkExpectation]
        var before: [LinkProbe?]
        /// For links at whose end nobody answers.
        var unmeasured: [Measurement]
    }

    func survey(_ links: some Sequence<DirectedLink>, count: Int = 5) async -> LinkSurvey {
        let sample = self.sample(of: links)
        let former = sample.map { self.expectation($0) }
        let before = await self.probe(zip(sample, former).map { ($0, $1) }, count: count)
        return LinkSurvey(
            sample: sample,
            former: former,
            before: before,
            unmeasured: self.silentEnds(of: links).map { .unmeasured("links of \($0)") }
        )
    }

    func measure(_ survey: LinkSurvey) async -> [Measurement] {
        await self.verify(survey.sample, former: survey.former, before: survey.before)
            + survey.unmeasured
    }

    /// The regions, or the nodes of them, that links end at and where nobody answers.
    private func silentEnds(of links: some Sequence<DirectedLink>) -> [String] {
        // By the places that a link connects, the nodes at its two ends.
        var ends: [[String]: [Set<Int>]] = [:]
        for link in links {
            let places = self.places(of: link)
            ends[places, default: [[], []]][0].insert(link.source)
            ends[places, default: [[], []]][1].insert(link.target)
        }
        let silent = Set(ends.values.joined()).filter { nodes in
            !nodes.contains { self.nodes[$0].answers }
        }
        return silent.map { $0.sorted() }.sorted { $0[0] < $1[0] }.map { nodes in
            let region = self.nodes[nodes[0]].region
            let isWhole = nodes.count == self.members.filter { $0.region == region }.count
            return isWhole ? region : NameList.text(nodes.map { self.nodes[$0].name }, max: 3)
        }
    }

    fileprivate func settle(
        _ links: some Sequence<DirectedLink>,
        _ survey: LinkSurvey
    ) async throws(FaultError) -> [Measurement] {
        let ends = Set(links.flatMap { [$0.source, $0.target] })
        try await self.enforce(nodes: ends)
        return try await self.measure(survey).proven(or: "the links do not behave as expected")
    }
}

extension FaultArguments {
    /// The links from side a to side b and, unless `oneWay`, back.
    func links(_ effect: LinkSettings) throws(FaultError) -> [DirectedLink: LinkSettings] {
        let (a, b) = try self.sides()
        var links: [DirectedLink: LinkSettings] = [:]
        for source in a {
            for target in b {
                links[DirectedLink(from: source, to: target)] = effect
                if !self.flag("oneWay") { links[DirectedLink(from: target, to: source)] = effect }
            }
        }
        return links
    }

    /// `us-east-1 ⇄ eu-west-1`.
    func sidesText() throws(FaultError) -> String {
        let arrow = self.flag("oneWay") ? "→" : "⇄"
        return "\(try self.text("a")) \(arrow) \(try self.text("b"))"
    }
}
