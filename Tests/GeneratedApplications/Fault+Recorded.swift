public import History

extension Scenario {
    /// The regions of the virtual database, with their nodes.
    var cluster: [RecordedFault.Region] {
        Self.regions.map { region in
            let nodes = ["a", "b", "c"].prefix(self.nodeCount).map { "\(region)-\($0)" }
            return RecordedFault.Region(name: region, nodes: nodes)
        }
    }
}

extension Fault {
    /// Returns the data that a cluster records for the fault, or for its part on one node.
    public func recorded(in scenario: Scenario, node: Int? = nil) -> RecordedFault {
        let cluster = scenario.cluster
        let region = cluster[self.region]
        let nodes = node.map { [region.nodes[$0]] } ?? region.nodes
        let links = RecordedFault.Links(
            sources: nodes,
            destinations: cluster[1 - self.region].nodes
        )

        func onNodes(_ kind: RecordedFault.Kind, _ shape: String = "") -> RecordedFault {
            RecordedFault(kind, shape: .init(rawValue: shape), nodes: nodes, in: cluster)
        }
        func onRegion(_ kind: RecordedFault.Kind, _ shape: String = "") -> RecordedFault {
            let shape = RecordedFault.Shape(rawValue: shape)
            return RecordedFault(kind, shape: shape, wholeRegions: [region.name], in: cluster)
        }
        func onLinks(_ kind: RecordedFault.Kind) -> RecordedFault {
            RecordedFault(kind, links: [links, links.reversed], in: cluster)
        }

        switch self.kind {
        case .regionDown(let shape): return onNodes(.regionDown, shape)
        case .killedNodes: return onNodes(.kill)
        case .restartedNodes: return onNodes(.restart)
        case .frozenNodes: return onNodes(.freeze)
        case .clock: return onNodes(.clock)
        case .disks(let shape): return onNodes(.disk, shape)
        case .killedFollower: return RecordedFault(.kill, nodes: [region.nodes[2]], in: cluster)
        case .partition: return onLinks(.partition)
        case .slowLinks: return onLinks(.slow)
        case .pausedReplication: return onLinks(.pauseReplication)
        case .deniedReplication: return onLinks(.denyReplication)
        case .tableErrors, .throttling, .writeErrors: return onRegion(.endpoint, "errors")
        case .endpoint(let shape): return onRegion(.endpoint, shape)
        case .transactionConflicts: return onRegion(.request)
        case .pausedIndex: return onRegion(.pauseIndex)
        case .pausedStream: return onRegion(.pauseStream)
        case .emptyDNS: return onRegion(.emptyDNS)
        case .evacuation: return onRegion(.evacuation)
        case .copy(let verb):
            let kind: RecordedFault.Kind = verb == "kill" ? .kill : .freeze
            var fault = RecordedFault(kind, hostRegions: [region.name], in: cluster)
            fault.copies = ["api@\(region.name)"]
            return fault
        }
    }
}
