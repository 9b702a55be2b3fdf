public import ClusterProcesses
public import CommandKit
import ControlAPI
import EventLoop
import Primitives

/// Asks the nodes how their copies stand: what is refilled, what has no leader, what would be lost.
@MainLoop public final class CopyWatch {
    private let loop: EventLoop
    /// By id, also those that are gone.
    public var nodes: [NodeProcess]
    /// Polls every running node, and returns the responses by node index.
    private let poll: @MainLoop (NodeAPI.CopiesRequest) async -> [NodeAPI.Copies?]
    private var dead: Set<String> = []
    private var deadLookedAt: UInt64 = 0

    /// Groups that one question names, so that it stays short.
    private static let askedMax = 500
    /// Elections, and changes of a group's members, are over within this time.
    private static let patience: Nanoseconds = .seconds(2)
    /// Between two looks for regions that are dead, while nodes start.
    private static let deadInterval: Nanoseconds = .milliseconds(500)

    init(
        _ nodes: [NodeProcess],
        on loop: EventLoop,
        poll: @escaping @MainLoop (NodeAPI.CopiesRequest) async -> [NodeAPI.Copies?]
    ) {
        self.nodes = nodes
        self.loop = loop
        self.poll = poll
    }

    public func look() async -> CopyReport { await self.look(NodeAPI.CopiesRequest()) }

    private func look(_ request: NodeAPI.CopiesRequest) async -> CopyReport {
        var report = CopyReport(
            members: self.nodes.filter { !$0.isGone }.map { ($0.name, $0.region) }
        )
        self.add(await self.poll(request), to: &report)
        report.erased = self.erased
        // Ids are each region's own; who is asked of another region's tells of its own.
        let doubted = Set(report.regions.flatMap { report.doubted(in: $0) }).sorted()
        for start in stride(from: 0, to: doubted.count, by: Self.askedMax) {
            let ids = doubted[start..<min(start + Self.askedMax, doubted.count)]
            let list = ids.map { "\($0)" }.joined(separator: ",")
            self.add(await self.poll(.init { $0.groups = list }), to: &report)
        }
        // As of now: one that was started meanwhile may have been given copies again.
        report.erased = self.erased
        return report
    }

    private var erased: Set<String> { Set(self.nodes.filter(\.isErased).map(\.name)) }

    private func add(_ answers: [NodeAPI.Copies?], to report: inout CopyReport) {
        for (node, answer) in zip(self.nodes, answers) {
            if let answer { report.take(answer, of: node.name) }
        }
    }

    /// What would be lost with the disks of these nodes; what passes by itself is waited for.
    public func losses(without nodes: [Int]) async -> DiskLosses {
        let names = nodes.map { self.nodes[$0].name }
        let regions = Set(nodes.map { self.nodes[$0].region })
        let deadline = self.loop.now + Self.patience
        while true {
            let lives = await self.look().lives(in: regions).joined(separator: ",")
            let losing = names.joined(separator: ",")
            let request = NodeAPI.CopiesRequest { ($0.losing, $0.alive) = (losing, lives) }
            let losses = await self.look(request).losses(without: names)
            if losses.isEmpty || self.loop.now > deadline { return losses }
            await self.loop.sleep(milliseconds: 100)
        }
    }

    /// The regions that can never serve again, because too many disks of their catalogs are lost.
    public func deadRegions() async -> Set<String> {
        if self.loop.now - self.deadLookedAt >= Self.deadInterval {
            let report = await self.look()
            self.dead = Set(report.regions.filter(report.isDead))
            self.deadLookedAt = self.loop.now
        }
        return self.dead
    }

    /// What is lost for good.
    public func lost() async -> [LeaderlessGroups] {
        LeaderlessGroups.told(of: await self.look().leaderless.filter(\.isLost))
    }

    /// What is not whole although it could be by now, for people; nothing when all copies are.
    ///
    /// `renewal` gives the commands that begin a region anew. Copies that are only cut off or
    /// behind are told of `withLate`.
    public func leftovers(withLate: Bool = false, _ renewal: @MainLoop (String) -> String) async
        -> [String]
    {
        let start = self.loop.now
        while true {
            let report = await self.look()
            let groups = report.leaderless
            let partial = self.nodes.filter {
                $0.answers && report.filling(of: $0.name)?.isWhole != true
            }
            // What is lost stays so; a refill may take long, and is told of then.
            let isOpen = groups.contains { !$0.isLost } || (groups.isEmpty && !partial.isEmpty)
            if isOpen, self.loop.now - start < Self.healPatience {
                await self.loop.sleep(milliseconds: 50)
                continue
            }
            return LeaderlessGroups.told(of: groups).map { told in
                told.isLost
                    ? "\(told.text)\n  \(told.wayOut(renewal(told.region)))" : told.text
            }
                + partial.compactMap { node in
                    guard let filling = report.filling(of: node.name) else { return nil }
                    guard filling.refilling > 0 else {
                        return withLate ? "\(node.name): \(filling.text)" : nil
                    }
                    return "\(node.name) is still rebuilding: \(filling.text)"
                }
        }
    }

    private static let healPatience: Nanoseconds = .seconds(10)
}
