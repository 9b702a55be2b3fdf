public import ClusterProcesses
public import CommandKit
public import Topology

/// Keeps the log of wrong clocks, also for the next start: stamps outlive what gave them.
@MainLoop public final class ClockArchive {
    public private(set) var log: ClockLog
    private let path: String

    public init(regions: [String], path: String) {
        self.log = ClockLog(regions: regions)
        self.path = path
    }

    /// Takes in what a former process of this cluster wrote down.
    public func load() {
        let text = String(decoding: (try? Files.read(self.path)) ?? [], as: UTF8.self)
        self.log.take(text, endedBy: TimeText.now)
    }

    /// Nodes have come or gone: the region of each that is there.
    public func follow(regions: [String]) { self.log.follow(regions: regions) }

    /// Clocks are about to be set.
    public func begin(_ clocks: [(node: NodeProcess, effect: ClockSettings)]) {
        self.change { log in
            for (node, effect) in clocks {
                log.begin(node.name, of: node.region, effect, at: TimeText.now)
            }
        }
    }

    /// Clocks are set.
    public func settle(_ clocks: [(node: NodeProcess, effect: ClockSettings)]) {
        self.change { log in
            for (node, effect) in clocks { log.settle(node.name, effect, at: TimeText.now) }
        }
    }

    private func change(_ body: (inout ClockLog) -> Void) {
        let former = self.log
        body(&self.log)
        // Without the file only the next start knows less, and names nobody.
        if self.log != former { try? Files.write(Array(self.log.text.utf8), to: self.path) }
    }
}
