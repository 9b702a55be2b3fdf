import CommandKit
import EventLoop
import Glibc
public import JSON
import Topology

/// What the first start from a snapshot does beside all that any start does.
///
/// Its nodes elect at once, and send other regions nothing until the snapshot's faults are in force
/// again: what was queued stays so.
public struct Arrival: Sendable {
    /// In the cluster's directory, until the cluster has served.
    public static let fileName = "arrival.json"
    private static let patience: UInt64 = 3_000_000_000

    private let name: String
    /// The process of the supervisor that was asked to load it; zero for none.
    private let asked: Int
    private let faults: [JSONValue]

    public init(of name: String, asked: Int, faults: [JSONValue]) {
        (self.name, self.asked, self.faults) = (name, asked, faults)
    }

    init?(in directory: ClusterDirectory) {
        let path = directory.path + "/" + Self.fileName
        guard let json = try? JSONValue(parsing: Files.read(path)) else { return nil }
        let name = json["name"]?.string ?? "?"
        self.init(of: name, asked: json["asked"]?.int ?? 0, faults: json.list("faults"))
    }

    public var json: JSONValue {
        ["name": .string(self.name), "asked": .integer(self.asked), "faults": .array(self.faults)]
    }

    /// This process has served a moment ago, and everybody knows its endpoints.
    var isReset: Bool { self.asked == Int(getpid()) }

    /// Goes on from where all nodes are ready, and have heard nothing of the plan.
    @MainLoop func complete(in fleet: Supervisor) async throws(ClusterError) {
        let deadline = fleet.loop.now + Self.patience
        while await !fleet.copies.look().leaderless.allSatisfy(\.isLost), fleet.loop.now < deadline
        {
            await fleet.loop.sleep(milliseconds: 10)
        }
        let ranks = fleet.topology.presentRanks
        let pairs = ranks.flatMap { from in
            ranks.filter { $0 != from }.map { RegionPair(from: from, to: $0) }
        }
        fleet.scheduler.holdReplication(of: Set(pairs))
        for var request in self.faults {
            // That disk has gone before the snapshot was saved.
            request["wipe"] = nil
            do throws(FaultError) {
                _ = try await fleet.scheduler.inject(request) { true }
            } catch {
                let text = "cannot reapply a fault from the snapshot: " + error.message
                fleet.note(fleet.style.yellow("warning: ") + CellText.line(text))
            }
        }
        fleet.scheduler.holdReplication(of: [])
        // A node that missed this would never replicate.
        var problems: [String] = []
        for _ in 0..<5 {
            problems = await fleet.settings.sendAll(toNodes: Set(fleet.nodes.indices))
            if problems.isEmpty { break }
        }
        if let problem = problems.first { throw ClusterError(problem, hint: "Start it again.") }
        let elapsed = Figures.duration(fleet.loop.now - fleet.startedAt)
        fleet.note("loaded snapshot \(CellText.line(self.name)); ready after \(elapsed)")
    }

    /// The cluster serves: nothing is left to do or to go back to.
    static func forget(in directory: ClusterDirectory) {
        // What stays only takes room, or makes the next start an arrival too.
        try? Files.remove(directory.path + "/" + self.fileName)
        try? Files.remove(Replacement(in: directory).former)
    }
}
