import ClusterFiles
public import ClusterProcesses
public import CommandKit
import ControlAPI
import FaultModel
import Primitives
import Topology

/// Measures a cluster's processes, links, clocks, replication and endpoints against the plan.
@MainLoop public struct ClusterProbes {
    public let processes: Processes
    public var cluster: ClusterContext { self.processes.cluster }

    /// Returns the probes that verify the start or end of a fault, one for each of its effects.
    ///
    /// It is called after the plan has changed, and before any process has been signaled.
    func probes(of fault: Fault, _ change: PlanChange, _ settings: SettingsSender) -> [Probe] {
        var probes: [Probe] = []
        if let (region, effect) = fault.endpoint {
            if effect.hasEmptyRecord {
                probes.append(self.dnsProbe(region, change))
            } else {
                probes.append(self.endpointProbe(region, change))
            }
        }
        if !fault.nodes.isEmpty {
            probes.append(
                fault.hasDuration
                    ? self.processProbe(fault.nodes, change)
                    : self.restartProbe(fault.nodes, wipes: fault.wipes, change)
            )
        }
        let dax = DaxProbe(change, in: self.processes) { node in
            node.region == fault.daxRegion || fault.daxNodes.contains { $0.name == node.name }
        }
        probes += dax.probes(areNew: !fault.hasDuration)
        if !fault.links.isEmpty { probes.append(self.linkProbe(Array(fault.links.keys), change)) }
        if !fault.clocks.isEmpty {
            probes.append(self.clockProbe(fault.clocks.keys.sorted(), change))
        }
        probes += ConfirmationProbes(settings: settings, cluster: self, change: change)
            .probes(of: fault)
        if let region = fault.denied {
            probes.append(
                DenialProbe(region: region, tables: fault.tables, probes: self).probe(change)
            )
        }
        return probes
    }

    /// The status of each of these nodes; nil for one that does not respond.
    func statuses(of nodes: [Int]) async -> [NodeAPI.Status?] {
        await self.processes.probeLiveness(of: nodes).map(NodeAPI.status.response)
    }

    /// The nodes of these regions that accept requests.
    func listening(in regions: Set<Int>) -> [Int] {
        self.processes.nodes.filter { $0.isListening && regions.contains(Int($0.node.region.rank)) }
            .map(\.index)
    }
}
