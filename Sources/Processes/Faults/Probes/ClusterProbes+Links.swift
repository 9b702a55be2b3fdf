import ClusterProcesses
import CommandKit
import ControlAPI
public import FaultModel

extension ClusterProbes {
    func linkProbe(_ links: [DirectedLink], _ change: PlanChange) -> Probe {
        Probe("links") {
            let unmeasured = self.silentEnds(of: links).map {
                Measurement.unmeasured("links of \($0)")
            }
            return await self.verify(self.sample(of: links), former: change.former) + unmeasured
        }
    }

    /// Picks one link in both directions for each pair of places, among the nodes that listen.
    public func sample(of links: some Sequence<DirectedLink>) -> [DirectedLink] {
        let limit = 16
        var seen: Set<[String]> = []
        var sample: [DirectedLink] = []
        for link in links.sorted() {
            let source = self.processes.nodes[link.source]
            let target = self.processes.nodes[link.target]
            guard source.isListening, target.isListening, sample.count < limit else { continue }
            guard seen.insert(self.places(of: link)).inserted else { continue }
            for way in [link, DirectedLink(from: link.target, to: link.source)]
            where !sample.contains(way) { sample.append(way) }
        }
        return sample
    }

    /// The places that a link connects: two regions, or two nodes of one region.
    private func places(of link: DirectedLink) -> [String] {
        let (source, target) = (
            self.processes.nodes[link.source], self.processes.nodes[link.target]
        )
        let isLocal = source.region == target.region
        return isLocal ? [source.name, target.name] : [source.region, target.region]
    }

    /// Names the regions, or groups of nodes, at an end of these links where no node listens.
    private func silentEnds(of links: some Sequence<DirectedLink>) -> [String] {
        // The nodes at the two ends, keyed by the places that a link connects.
        var ends: [[String]: [Set<Int>]] = [:]
        for link in links {
            let places = self.places(of: link)
            ends[places, default: [[], []]][0].insert(link.source)
            ends[places, default: [[], []]][1].insert(link.target)
        }
        let silent = Set(ends.values.joined()).filter { nodes in
            !nodes.contains { self.processes.nodes[$0].isListening }
        }
        return silent.map { $0.sorted() }.sorted { $0[0] < $1[0] }.map { nodes in
            let region = self.processes.nodes[nodes[0]].region
            let isWhole = nodes.count == self.processes.members.filter { $0.region == region }.count
            return isWhole
                ? region : NameList.text(nodes.map { self.processes.nodes[$0].name }, max: 3)
        }
    }
}
