import CommandKit
import EventLoop
import HTTPClient
import JSON

/// Kills nodes and starts them again at once; with `wipe` without their disks.
///
/// A node that lost its disk runs at once and is refilled after that: ``CopyWatch`` tells how far.
public struct RestartFault: Fault {
    public static let kind = "restart"
    public let title: String
    public let lasts = false
    public let stopsProcesses = true
    public let wipe: DiskWipe?
    private let nodes: [Int]

    public init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        self.wipe = try DiskWipe(self.nodes, arguments)
        self.title = "restart \(try arguments.text("target"))" + (self.wipe == nil ? "" : " wiped")
    }

    public func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        for node in self.nodes { plan.forgetKills(of: node) }
        plan.add(fault: id, .killed, nodes: self.nodes)
    }

    public func check(in fleet: Supervisor) throws(FaultError) {
        for node in self.nodes {
            let holds = fleet.plan.faults(keeping: node, .stopped).map { "f\($0)" }
            guard let first = holds.first else { continue }
            // A dead one would be stopped as soon as it runs.
            let state = fleet.plan.process(of: node) == .stopped ? "is" : "would immediately be"
            throw FaultError(
                "\(fleet.nodes[node].name) \(state) frozen by \(holds.joined(separator: ", "))",
                hint: "Heal that fault first: atoll heal \(first)"
            )
        }
        try fleet.hosts?.checkAgents(of: self.nodes)
    }

    public func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        let before = self.nodes.map { (pid: fleet.nodes[$0].pid, text: fleet.nodes[$0].stateText) }
        let probe = Probe("processes") {
            let elapsed = Figures.duration(fleet.loop.now - change.at)
            let after = await fleet.liveness(of: self.nodes).map(Self.facts)
            return self.nodes.indices.map { index in
                let (process, new) = (fleet.nodes[self.nodes[index]], after[index])
                // Peers recognize a wiped node as a new replica by its incarnation.
                let former = change.preparation.incarnations[process.index] ?? 0
                let isNew = new.pid != before[index].pid.map(Int.init)
                // A node without a majority in its region runs, but cannot serve.
                let readiness = process.condition == .ready ? "ready" : "not ready, up"
                return Measurement(
                    process.name,
                    before: before[index].text + (former == 0 ? "" : ", incarnation \(former)"),
                    after: "\(new.text), \(self.wipes ? "up and empty" : readiness) in \(elapsed)",
                    expected: self.wipes ? "a new process and incarnation" : "a new process",
                    isAsExpected: new.pid != nil && isNew
                        && (former == 0 || former != new.incarnation)
                )
            }
        }
        return [probe]
    }

    private static func facts(_ result: HTTPResult) -> (pid: Int?, incarnation: Int?, text: String)
    {
        guard case .success(let answer) = result, let pid = answer.json?["pid"]?.int else {
            return (nil, nil, "not running")
        }
        let incarnation = answer.json?["incarnation"]?.int
        // Its region has not let it in yet, and will not while the catalog has no majority.
        let suffix =
            incarnation.map { $0 == 0 ? ", not rejoined yet" : ", incarnation \($0)" } ?? ""
        return (pid, incarnation, "process \(pid)\(suffix)")
    }
}
