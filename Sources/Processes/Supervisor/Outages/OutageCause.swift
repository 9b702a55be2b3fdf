import ClusterProcesses
import CommandKit
import ExperimentMetrics
import FaultModel
import Faults
import History
import Topology

/// One occurrence of a fault, or one crash of a node.
@MainLoop final class OutageCause {
    let title: String
    let fault: RecordedFault
    let from: UInt64
    /// Nil for a crash.
    let occurrence: FaultOccurrence?
    private let crashed: NodeProcess?
    private var recoveredAt: UInt64?

    init(_ occurrence: FaultOccurrence, of active: ActiveFault) {
        self.title = active.fault.title
        self.fault = active.fault.recorded
        self.from = occurrence.startedAt
        self.occurrence = occurrence
        self.crashed = nil
    }

    init(crashOf node: NodeProcess, at time: UInt64, in topology: Topology) {
        let regions = topology.presentRegions.map { region in
            let nodes = topology.presentNodes.filter { $0.region == region.id }
            return RecordedFault.Region(name: region.name, nodes: nodes.map(\.name))
        }
        self.title = "crash of \(node.name)"
        self.fault = RecordedFault(.kill, nodes: [node.name], in: regions)
        self.from = time
        self.occurrence = nil
        self.crashed = node
    }

    /// Nil while the fault is active or the node is down.
    var until: UInt64? { self.occurrence?.endedAt ?? self.recoveredAt }

    /// Ends a crash once its node serves again, or has left the cluster.
    func update(now: UInt64) {
        guard let node = self.crashed, self.recoveredAt == nil,
            node.isGone || node.condition == .ready
        else { return }
        self.recoveredAt = now
    }

    var outage: ExperimentMetrics.Outage {
        ExperimentMetrics.Outage(
            name: self.occurrence?.name ?? "\(self.title) at \(self.from)",
            text: self.title,
            fault: self.fault,
            from: self.from,
            until: self.until
        )
    }
}
