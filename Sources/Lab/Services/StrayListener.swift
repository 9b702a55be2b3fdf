import OperatingSystem
import Primitives

/// Notices a starting copy that listens on a port other than its own.
///
/// That alone proves nothing, because a debugger or a metrics agent may listen long before the
/// application does. The copy has finished starting only if it also stays idle.
struct StrayListener {
    /// The other ports on which the copy listened at the last poll.
    private(set) var ports: [UInt16] = []
    /// Whether the copy has listened on them for some seconds while using almost no processor.
    private(set) var isSettled = false
    private var since: (time: Nanoseconds, ticks: UInt64) = (0, 0)
    private var nextPoll: Nanoseconds = 0

    private static let pollInterval: Nanoseconds = .milliseconds(500)
    private static let idlePeriod: Nanoseconds = .seconds(3)
    /// Five percent of the idle period, in the kernel's ticks of 10 ms.
    private static let idleTicksMax: UInt64 = 15

    mutating func poll(processesBelow root: Int32, ignoring known: [UInt16], now: Nanoseconds) {
        guard now >= self.nextPoll, root > 0 else { return }
        self.nextPoll = now + Self.pollInterval
        let processes = SystemProcess(root).withDescendants
        let ports = PortTable.listeningPorts(of: processes).filter { !known.contains($0) }
        let ticks = processes.reduce(0) { $0 + UInt64($1.status?.cpuTicks ?? 0) }
        let isIdle = (self.since.ticks...self.since.ticks + Self.idleTicksMax).contains(ticks)
        if ports != self.ports || !isIdle { (self.ports, self.since) = (ports, (now, ticks)) }
        self.isSettled = !ports.isEmpty && now >= self.since.time + Self.idlePeriod
    }
}
