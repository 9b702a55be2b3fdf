import CommandKit
import Primitives

/// A fault that changes only links, and is verified on a sample of them.
protocol LinkFault: Fault {
    var links: [DirectedLink: LinkSettings] { get }
}

extension LinkFault {
    func enter(_ id: Int, into plan: inout FaultPlan) { plan.links.add(fault: id, self.links) }

    @MainLoop func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        [fleet.linkProbe(Array(self.links.keys), change)]
    }
}

extension Supervisor {
    func linkProbe(_ links: [DirectedLink], _ change: PlanChange) -> Probe {
        Probe("links") {
            let unmeasured = self.silentEnds(of: links).map {
                Measurement.unmeasured("links of \($0)")
            }
            return await self.verify(self.sample(of: links), former: change.former) + unmeasured
        }
    }

    /// Picks one link in both directions for each pair of places, among the nodes that listen.
    func sample(of links: some Sequence<DirectedLink>) -> [DirectedLink] {
        let limit = 16
        var seen: Set<[String]> = []
        var sample: [DirectedLink] = []
        for link in links.sorted() {
            let source = self.nodes[link.source]
            let target = self.nodes[link.target]
            guard source.isListening, target.isListening, sample.count < limit else { continue }
            guard seen.insert(self.places(of: link)).inserted else { continue }
            for way in [link, DirectedLink(from: link.target, to: link.source)]
            where !sample.contains(way) { sample.append(way) }
        }
        return sample
    }

    /// The places that a link connects: two regions, or two nodes of one region.
    private func places(of link: DirectedLink) -> [String] {
        let (source, target) = (self.nodes[link.source], self.nodes[link.target])
        let isLocal = source.region == target.region
        return isLocal ? [source.name, target.name] : [source.region, target.region]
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
            !nodes.contains { self.nodes[$0].isListening }
        }
        return silent.map { $0.sorted() }.sorted { $0[0] < $1[0] }.map { nodes in
            let region = self.nodes[nodes[0]].region
            let isWhole = nodes.count == self.members.filter { $0.region == region }.count
            return isWhole ? region : NameList.text(nodes.map { self.nodes[$0].name }, max: 3)
        }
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
