/// Stops processes with SIGSTOP: they keep their connections and answer nothing, as in a long
/// collection of garbage or a frozen virtual machine.
struct FreezeFault: Fault {
    static let kind = "freeze"
    /// The deprecated name, under which a fault that was injected with it is also reported.
    static let formerKind = "pause"
    let title: String
    let stopsProcesses = true
    private let nodes: [Int]

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        self.title = "freeze \(try arguments.text("target"))"
    }

    func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        plan.add(fault: id, .stopped, nodes: self.nodes)
    }

    func check(in fleet: Supervisor) throws(FaultError) {
        try fleet.hosts?.checkAgents(of: self.nodes)
        // What a fault killed runs again once that heals, and is frozen then.
        let isThere = self.nodes.contains {
            fleet.nodes[$0].runsOrWillStart || fleet.plan.process(of: $0) == .killed
        }
        guard isThere else {
            throw FaultError(
                "nothing to freeze: the target is not running",
                hint: "Restart it: atoll fault restart NODE"
            )
        }
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        [fleet.processProbe(self.nodes, change)]
    }
}
