/// Stops processes with SIGSTOP: they keep their connections and answer nothing, as in a long
/// collection of garbage or a frozen virtual machine.
struct FreezeFault: Fault {
    static let kind = "freeze"
    /// The deprecated name, under which a fault that was injected with it is also reported.
    static let formerKind = "pause"
    let title: String
    private let nodes: [Int]

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        self.title = "freeze \(try arguments.text("target"))"
    }

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try fleet.hosts?.checkAgents(of: self.nodes)
        // What a fault killed runs again once that heals, and is frozen then.
        let isThere = self.nodes.contains {
            fleet.nodes[$0].pid != nil || fleet.plan.process(of: $0) == .killed
        }
        guard isThere else {
            throw FaultError(
                "nothing to freeze: the target is not running",
                hint: "Restart it: atoll fault restart NODE"
            )
        }
        return try await fleet.inject(id, .stopped, self.nodes)
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try await fleet.healProcesses(id, self.nodes, startsDead: false)
    }
}
