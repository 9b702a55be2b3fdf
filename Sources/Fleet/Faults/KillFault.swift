/// Kills processes with SIGKILL; healing starts them again with the data that they left, with
/// `wipe` without any.
struct KillFault: Fault {
    static let kind = "kill"
    let title: String
    var wipes: Bool { self.wipe != nil }
    private let nodes: [Int]
    private let wipe: DiskWipe?

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        self.wipe = try DiskWipe(self.nodes, arguments)
        self.title = "kill \(try arguments.text("target"))" + (self.wipe == nil ? "" : " wiped")
    }

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try fleet.hosts?.checkAgents(of: self.nodes)
        guard self.nodes.contains(where: { fleet.nodes[$0].pid != nil }) else {
            throw FaultError(
                "nothing to kill: the target is not running",
                hint: "Restart it: atoll fault restart NODE"
            )
        }
        let losses = try await self.wipe?.losses(in: fleet) ?? DiskLosses()
        let measurements = try await fleet.inject(id, .killed, self.nodes)
        try await self.wipe?.erase(in: fleet)
        return measurements + DiskWipe.measurements(losses)
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try await fleet.healProcesses(id, self.nodes, startsDead: true)
    }
}
