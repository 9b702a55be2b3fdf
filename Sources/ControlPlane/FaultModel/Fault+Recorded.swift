import ClusterFiles
import ControlAPI
import History
import Primitives
import Topology

extension Fault {
    /// Converts the resolved effects to the data that a history records.
    func makeRecord(_ targets: FaultTargetResolver) -> RecordedFault {
        let topology = targets.topology
        let cluster = topology.regions.map { region in
            let nodes = topology.presentNodes.filter { $0.region == region.id }
            return RecordedFault.Region(name: region.name, nodes: nodes.map { $0.name })
        }
        var ranks = Array(self.regions) + [self.endpoint?.region].compactMap { $0 }
        for pair in self.serviceCuts { ranks += [pair.source, pair.target] }
        let regions = ranks.map { cluster[$0].name }
        if self.spec.kind == .regionDown {
            // The shape implies the links, whose other ends have not failed.
            let nodes = ranks.flatMap { cluster[$0].nodes }
            var record = RecordedFault(.regionDown, shape: self.shape, nodes: nodes, in: cluster)
            record.copies = targets.serviceCopies.filter { regions.contains(Self.region(of: $0)) }
            return record
        }
        let copies = [self.serviceCopy].compactMap { $0 }
        let nodes = self.nodes + self.diskNodes + Array(self.clocks.keys)
        let pauses = self.paused.sorted().map {
            RecordedFault.Links(
                sources: cluster[$0.source].nodes,
                destinations: cluster[$0.target].nodes
            )
        }
        var record = RecordedFault(
            self.recordedKind,
            shape: self.shape,
            nodes: nodes.sorted().map { topology.nodes[$0].name },
            links: self.groupLinks(in: topology) + pauses,
            wholeRegions: regions,
            hostRegions: copies.map(Self.region) + self.daxNodes.map { $0.region },
            in: cluster
        )
        record.copies = copies
        record.cacheNodes = self.daxNodes.map { $0.name }
        record.wipes = self.wipes
        return record
    }

    private static func region(of copy: String) -> String {
        String(copy.drop { $0 != "@" }.dropFirst())
    }

    /// Groups the sources that have the same destinations, which keeps a history's line short.
    private func groupLinks(in topology: Topology) -> [RecordedFault.Links] {
        var groups: [RecordedFault.Links] = []
        let bySource = Dictionary(grouping: self.links.keys) { $0.source }
        for (source, links) in bySource.sorted(by: { $0.key < $1.key }) {
            let name = topology.nodes[source].name
            let destinations = links.map { $0.target }.sorted().map { topology.nodes[$0].name }
            if let index = groups.firstIndex(where: { $0.destinations == destinations }) {
                groups[index].sources.append(name)
            } else {
                groups.append(RecordedFault.Links(sources: [name], destinations: destinations))
            }
        }
        return groups
    }

    private var recordedKind: RecordedFault.Kind {
        switch self.spec {
        case .kill: .kill
        case .restart: .restart
        case .freeze: .freeze
        case .partition: .partition
        case .slow: .slow
        case .clock: .clock
        case .pauseReplication: .pauseReplication
        case .denyReplication: .denyReplication
        case .endpoint: .endpoint
        case .regionDown: .regionDown
        case .request: .request
        case .pauseIndex: .pauseIndex
        case .pauseStream: .pauseStream
        case .disk: .disk
        case .emptyDNS: .emptyDNS
        }
    }

    private var shape: RecordedFault.Shape? {
        switch self.outageShape {
        case .dead: .dead
        case .cut: .cut
        case .reject: .refuse
        case .silent: .silent
        case .errors: .errors
        case .slow: .slow
        case nil: self.disk.map { $0.isFull ? .full : $0.isFailing ? .failing : .slow }
        }
    }
}
