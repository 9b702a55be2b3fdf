import ClusterProcesses
import CommandKit
import ControlAPI
import FaultModel
import JSON
import Primitives
import Topology
import UserText

/// Verifies pauses, rules and disk faults by the responses to the requests that set them.
///
/// These probes send no request of their own, so tests can change such faults in milliseconds.
@MainLoop struct ConfirmationProbes {
    let settings: SettingsSender
    let cluster: ClusterProbes
    let change: PlanChange
    private var processes: Processes { self.cluster.processes }
    private var topology: Topology { self.processes.cluster.topology }

    func probes(of fault: Fault) -> [Probe] {
        var probes: [Probe] = []
        if !fault.paused.isEmpty {
            let sources = Set(fault.paused.map(\.source))
            probes.append(self.pauseProbe("replication", in: sources, Self.replicationText))
        }
        if fault.localPause != nil {
            probes.append(self.pauseProbe("pauses", in: fault.regions, Self.localText))
        }
        if let rule = fault.rule { probes.append(self.ruleProbe(rule, in: fault.regions)) }
        if fault.disk != nil { probes.append(self.diskProbe(fault.diskNodes)) }
        return probes
    }

    /// Measures the listening nodes of regions, again if another fault's change was in flight.
    private func measure(
        _ subject: String,
        in regions: Set<Int>,
        _ measure: (NodeProcess) -> Measurement
    ) async -> [Measurement] {
        let nodes = self.cluster.listening(in: regions).map { self.processes.nodes[$0] }
        var measurements = nodes.map(measure)
        if !measurements.allSatisfy(\.ok) {
            await self.settings.sendChanges(toNodes: Set(nodes.map(\.index)))
            measurements = nodes.map(measure)
        }
        let silent = regions.subtracting(nodes.map { Int($0.node.region.rank) }).sorted()
        return measurements
            + silent.map { .unmeasured("\(subject) of \(self.topology.regions[$0].name)") }
    }

    private static func compare(_ what: String, before: String, after: String?, expected: String)
        -> Measurement
    {
        Measurement(
            what,
            before: before,
            after: after ?? "no answer",
            expected: expected,
            ok: after == expected,
            unproved: before == expected ? Measurement.noChangeReason([]) : nil
        )
    }

    // MARK: Pauses

    private func pauseProbe(
        _ subject: String,
        in regions: Set<Int>,
        _ text: @escaping @MainLoop (NodeAPI.ReplicationRequest) -> String
    ) -> Probe {
        Probe(subject) {
            await self.measure(subject, in: regions) { node in
                let region = Int(node.node.region.rank)
                let confirmed = node.confirmedSettings[NodeAPI.setReplication.path]
                return Self.compare(
                    node.name,
                    before: text(self.change.former.pauseSettings(of: region, in: self.topology)),
                    after: (try? confirmed?.decoded(as: NodeAPI.ReplicationRequest.self)).map(text),
                    expected: text(self.processes.plan.pauseSettings(of: region, in: self.topology))
                )
            }
        }
    }

    private static func replicationText(_ request: NodeAPI.ReplicationRequest) -> String {
        var pauses = request.paused ?? []
        pauses += (request.tables ?? []).map { "\($0.to) of \($0.table)" }
        pauses += (request.keys ?? []).map { pause in
            pause.to + (pause.table.map { " of \($0)" } ?? "") + " with \(pause.key)"
        }
        return pauses.isEmpty ? "replicating to all regions" : "paused to \(self.list(pauses))"
    }

    private static func localText(_ request: NodeAPI.ReplicationRequest) -> String {
        var pauses = (request.streams ?? []).map { "stream of \($0)" }
        pauses += (request.indexes ?? []).map { "\($0.index ?? "indexes") of \($0.table)" }
        return pauses.isEmpty ? "no index or stream paused" : "paused \(self.list(pauses))"
    }

    private static func list(_ texts: [String]) -> String {
        Set(texts).sorted().map { Escape.terminal($0, max: 400) }.joined(separator: ", ")
    }

    // MARK: Rules

    private func ruleProbe(_ rule: RequestRule, in regions: Set<Int>) -> Probe {
        Probe("rule") {
            guard rule.isForTriggers else { return [self.measureRule(of: nil)] }
            return await self.measure("triggers", in: regions) { self.measureRule(of: $0) }
        }
    }

    /// Checks whether a node, or the gateway if `node` is nil, has the fault's rule.
    private func measureRule(of node: NodeProcess?) -> Measurement {
        let (name, fault) = (self.settings.source(node).name, self.change.fault)
        func text(_ isSet: Bool) -> String { isSet ? "rule set" : "no rule" }
        return Self.compare(
            name,
            before: text(self.change.former.contains(fault: fault)),
            after: self.settings.confirmedRules[name].map { ids in
                text(ids.contains { ActiveFault.isName($0, of: fault) })
            },
            expected: text(self.processes.plan.contains(fault: fault))
        )
    }

    // MARK: Disks

    private func diskProbe(_ nodes: [Int]) -> Probe {
        Probe("disk") {
            await self.settings.sendChanges(toNodes: Set(nodes))
            return nodes.map { self.measureDisk(of: self.processes.nodes[$0]) }
        }
    }

    private func measureDisk(of node: NodeProcess) -> Measurement {
        let what = "write on \(node.name)"
        guard node.isListening, let state = self.settings.diskStates[node.index] else {
            return .unmeasured(what)
        }
        let (before, disk) = (
            self.change.former.disk(of: node.index), self.processes.plan.disk(of: node.index)
        )
        let took = state.writeUs * 1_000
        return Measurement(
            what,
            before: before.text,
            after: state.error.map { Escape.terminal($0) } ?? "done in \(DisplayFormat.duration(took))",
            expected: disk.text,
            ok: disk.rejectsWrites
                ? state.error != nil : state.error == nil && took >= disk.latency,
            unproved: before.text == disk.text ? Measurement.noChangeReason([]) : nil
        )
    }
}
