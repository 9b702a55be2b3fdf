/// Kills processes with SIGKILL; healing starts them again with the data that they left, with
/// `wipe` without any.
struct KillFault: Fault {
    static let kind = "kill"
    let title: String
    let stopsProcesses = true
    let wipe: DiskWipe?
    private let nodes: [Int]

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        self.wipe = try DiskWipe(self.nodes, arguments)
        self.title = "kill \(try arguments.text("target"))" + (self.wipe == nil ? "" : " wiped")
    }

    func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        plan.add(fault: id, .killed, nodes: self.nodes)
    }

    func check(in fleet: Supervisor) throws(FaultError) {
        try fleet.hosts?.checkAgents(of: self.nodes)
        guard self.nodes.contains(where: { fleet.nodes[$0].runsOrWillStart }) else {
            throw FaultError(
                "nothing to kill: the target is not running",
                hint: "Restart it: atoll fault restart NODE"
            )
        }
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        [fleet.processProbe(self.nodes, change)]
    }
}
