import History

extension Fault {
    /// Returns the fault as a history records it, under the closest kind of a real cluster.
    func recorded(in world: SimulatedCluster) -> RecordedFault {
        let cluster = world.recordedRegions
        let everyNode = cluster.flatMap { $0.nodes }
        let regions = self.affectedRegions(in: world).map { cluster[$0].name }

        func onNodes(_ kind: RecordedFault.Kind, _ shape: RecordedFault.Shape? = nil)
            -> RecordedFault
        {
            let nodes = self.affectedNodes(in: world).map { world.nodeName($0) }
            return RecordedFault(kind, shape: shape, nodes: nodes, in: cluster)
        }
        func onRegions(_ kind: RecordedFault.Kind, _ shape: RecordedFault.Shape? = nil)
            -> RecordedFault
        {
            RecordedFault(kind, shape: shape, wholeRegions: regions, in: cluster)
        }
        func onLinks(_ kind: RecordedFault.Kind, _ links: [RecordedFault.Links]) -> RecordedFault {
            let isHeld = self.kind == .stall || self.kind == .silence
            return RecordedFault(kind, shape: isHeld ? .silent : nil, links: links, in: cluster)
        }
        func between(_ source: Int, and destination: Int) -> [RecordedFault.Links] {
            [.init(sources: cluster[source].nodes, destinations: cluster[destination].nodes)]
        }

        switch self {
        case .crash, .powerLoss, .regionCrash: return onNodes(.kill)
        case .diskLoss, .wipe:
            var fault = onNodes(.kill)
            fault.wipes = true
            return fault
        case .freeze: return onNodes(.freeze)
        case .reboot: return RecordedFault(.restart, nodes: everyNode, in: cluster)
        case .sleep: return RecordedFault(.clock, nodes: everyNode, in: cluster)
        case .clock, .clockStep, .regionClock: return onNodes(.clock)
        case .slowDisk: return onNodes(.disk, .slow)
        case .fullDisk: return onNodes(.disk, .full)
        case .brokenDisk, .bitRot: return onNodes(.disk, .failing)
        case .cut(let from, let to), .stall(let from, let to), .reset(let from, let to):
            let ends = [from, to].map { [world.nodeName($0)] }
            return onLinks(.partition, [.init(sources: ends[0], destinations: ends[1])])
        case .isolate(let node, let inbound, let outbound),
            .silence(let node, let inbound, let outbound):
            let name = world.nodeName(node)
            let links = everyNode.links(around: [name], inbound: inbound, outbound: outbound)
            return onLinks(.partition, links)
        case .regionCut(let from, let to), .regionReset(let from, let to):
            return onLinks(.partition, between(from, and: to))
        case .regionIsolate(let region):
            return onLinks(.partition, everyNode.links(around: cluster[region].nodes))
        case .link(let from, let to, _): return onLinks(.slow, between(from, and: to))
        case .pauseReplication(let from, let to), .targeted(.pauseKeys(_, let from, let to)):
            return onLinks(.pauseReplication, between(from, and: to))
        case .deny(let region):
            return onLinks(.denyReplication, everyNode.links(around: cluster[region].nodes))
        case .endpoint(_, let detail): return onRegions(.endpoint, .init(rawValue: detail.name))
        case .targeted(.request(let fault)):
            let shape = RecordedFault.Shape(rawValue: fault.effect)
            return onRegions(shape == nil ? .request : .endpoint, shape)
        case .targeted(.pauseIndex): return onRegions(.pauseIndex)
        case .targeted(.pauseStream): return onRegions(.pauseStream)
        case .cache(let region, let index, let detail):
            var fault = RecordedFault(detail.recordedKind, hostRegions: regions, in: cluster)
            let name = SimulatedCacheCluster.nodeName(region: cluster[region].name, index: index)
            fault.cacheNodes = [name]
            return fault
        case .rejoin, .ambush, .nodes, .targeted(.deliver), .onLeader:
            return RecordedFault(.other, hostRegions: regions, in: cluster)
        }
    }
}

extension SimulatedCluster {
    fileprivate var recordedRegions: [RecordedFault.Region] {
        self.plan.regions.enumerated().map { rank, region in
            let nodes = self.machines(in: rank).map { self.nodeName($0.index) }
            return RecordedFault.Region(name: region.name, nodes: nodes)
        }
    }
}

extension [String] {
    /// Returns the links between some of these nodes and the others.
    fileprivate func links(around nodes: [String], inbound: Bool = true, outbound: Bool = true)
        -> [RecordedFault.Links]
    {
        let others = self.filter { !nodes.contains($0) }
        let links = RecordedFault.Links(sources: nodes, destinations: others)
        return (outbound ? [links] : []) + (inbound ? [links.reversed] : [])
    }
}

extension CacheNodeFault {
    fileprivate var recordedKind: RecordedFault.Kind {
        switch self {
        case .crash: .kill
        case .freeze: .freeze
        case .cut, .stall: .partition
        case .slow: .slow
        }
    }
}
