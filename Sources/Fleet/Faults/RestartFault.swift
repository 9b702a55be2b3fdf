import CommandKit
import EventLoop
import HTTP

/// Kills nodes and starts them again at once; with `wipe` without their disks.
///
/// A node that lost its disk runs at once and is refilled after that: ``CopyWatch`` tells how far.
public struct RestartFault: Fault {
    public static let kind = "restart"
    public let title: String
    public let lasts = false
    public var wipes: Bool { self.wipe != nil }
    private let nodes: [Int]
    private let wipe: DiskWipe?

    public init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        self.wipe = try DiskWipe(self.nodes, arguments)
        self.title = "restart \(try arguments.text("target"))" + (self.wipe == nil ? "" : " wiped")
    }

    public func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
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
        let losses = try await self.wipe?.losses(in: fleet) ?? DiskLosses()
        let before = await fleet.liveness(of: self.nodes)
        await fleet.usage.collect()
        fleet.filmRestart(of: self.nodes)
        for index in self.nodes {
            await fleet.nodes[index].kill()
            fleet.forgetKills(of: index)
        }
        try await self.wipe?.erase(in: fleet)
        let start = fleet.loop.now
        // Of a group that is lost nobody can let them in.
        try await fleet.startAgain(self.nodes, untilReady: losses.isEmpty)
        let elapsed = Figures.duration(fleet.loop.now - start)
        let after = await fleet.liveness(of: self.nodes)
        let measurements = self.nodes.indices.map { index in
            let process = fleet.nodes[self.nodes[index]]
            let (old, new) = (Self.facts(before[index]), Self.facts(after[index]))
            // A wiped node is another replica to its peers, which its incarnation tells.
            let isOther =
                self.wipe == nil || old.incarnation ?? 0 == 0 || old.incarnation != new.incarnation
            // Without a majority of its region it runs, and serves nobody.
            let state =
                self.wipe != nil
                ? "up and empty" : process.condition == .ready ? "ready" : "not ready, up"
            return Measurement(
                process.name,
                before: old.text,
                after: "\(new.text), \(state) in \(elapsed)",
                expected: self.wipe == nil ? "a new process" : "a new process and incarnation",
                isAsExpected: new.pid != nil && new.pid != old.pid && isOther
            )
        }
        return try measurements.proven(or: "some nodes did not restart")
            + DiskWipe.measurements(losses)
    }

    public func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        []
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
