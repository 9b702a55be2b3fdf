import ClusterFiles
public import ClusterReports
public import CommandKit
public import ControlAPI
public import EventLoop
import Glibc
public import JSON
import Primitives
public import Topology

/// One node's process as the supervisor sees it: a child, or what an agent tells of its own.
@MainLoop public final class NodeProcess {
    public enum Condition: String {
        case starting, ready, stopping, dead
    }

    public let index: Int
    public var node: Topology.Node
    public let region: String
    public let port: UInt16
    public var condition = Condition.dead
    /// Stopped in its tracks (SIGSTOP).
    public private(set) var isStopped = false
    /// Its disk was erased, and its region has not let it in again: it can help nobody.
    public var isEmpty = false
    /// Its disk was erased, and no process has run on it since.
    public private(set) var isErased = false
    /// Its disk was erased, and it was not seen since to hold all that is placed on it.
    public var lacksCopies = false { didSet { if self.lacksCopies { self.refill = RefillMark() } } }
    public var refill = RefillMark()
    /// What it holds of what is placed on it, as of the latest look; nil when it did not answer.
    public var filling: RebuildProgress?
    public var lookedAt: UInt64 = 0
    /// How the last process ended, for people.
    public private(set) var lastExit: String?
    /// When the last process ended; what it had measured went with it.
    public private(set) var endedAt: UInt64?
    /// The last process ended because what it has on disk is damaged.
    public private(set) var isDamaged = false
    public private(set) var startedAt: UInt64 = 0
    /// Why its disk refuses writes, so that it cannot become ready.
    public var stall: String?
    /// Where in its log the last process began.
    var logStart = 0
    /// The supervisor's revision that its process has read.
    public var revision = 0
    /// It has just been given its number, and no process has run under it.
    var isNew = false
    /// Nil unless it runs on another host.
    public var agent: AgentLink?
    /// What its agent has last told of.
    private(set) var farProcess: AgentReport.Process?
    /// Its agent was asked to start it, and has not told of a process since.
    var isAwaited = false
    /// A heal has released the node, and will start it when its old process has exited.
    public var isDueToStart = false
    /// A fault is about to erase the node's disk, so no process may start on it.
    public var isBeingWiped = false
    /// The settings that the current process has confirmed, by the path of their request.
    public var confirmedSettings: [String: JSONValue] = [:]
    /// Whether the current process has ever confirmed all of its settings.
    public var hasSettings = false
    private var child: ChildProcess?
    private var exitWaiters: [CheckedContinuation<Void, Never>] = []

    init(_ node: Topology.Node, of topology: Topology, _ ports: ClusterPorts) {
        self.index = Int(node.id.index)
        self.node = node
        self.region = topology.region(node.region).name
        self.port = ports.clients[self.index]
    }

    public var isGone: Bool { self.node.isGone }
    public var name: String { self.node.name }
    /// On whichever host it runs.
    public var pid: Int32? { self.child?.pid ?? self.farProcess?.pid }
    /// Nil also where it means another process on this machine.
    public var localPid: Int32? { self.child?.pid }
    /// Runs, is not stopped and is within reach: it should answer.
    public var answers: Bool { self.pid != nil && !self.isStopped && self.agent?.trouble == nil }
    /// Whether the process runs and is not being stopped.
    public var takesRequests: Bool { self.answers && self.condition != .stopping && !self.isDown }
    /// Whether the process has also opened its port.
    public var isListening: Bool {
        self.takesRequests && (self.hasSettings || self.condition == .ready)
    }
    public var runsOrWillStart: Bool { self.pid != nil || self.isDueToStart }
    /// Whether it runs is not known: its agent is not heard, and not known to be gone.
    public var isOutOfReach: Bool {
        self.agent.map { $0.trouble != nil && $0.contact != .gone } ?? false
    }
    /// It does not run, or is to end as soon as its agent hears of that.
    public var isDown: Bool { self.pid == nil || self.agent?.wish == .dead }

    /// Starts a process; `onExit` is told unless the exit was asked for.
    public func start(
        _ command: ChildProcess.Command,
        on loop: EventLoop,
        onExit: @escaping (NodeProcess) -> Void
    ) throws(LoopError) {
        precondition(self.child == nil, "\(self.name) runs already")
        self.begin(at: loop.now)
        self.child = try loop.spawn(command) { status, signal in
            // Functions that it called belong to its group, and would do their work twice.
            if let pid = self.pid { _ = Glibc.kill(-pid, SIGKILL) }
            self.child = nil
            self.endedAt = loop.now
            self.isStopped = false
            self.isDamaged = signal == 0 && status == Int64(ExitCode.damagedData)
            let end = ChildProcess.end(status: status, signal: signal)
            self.lastExit = self.isDamaged ? "its data is corrupt" : end
            let wasExpected = self.condition == .stopping
            self.condition = .dead
            let waiters = self.exitWaiters
            self.exitWaiters = []
            for waiter in waiters { waiter.resume() }
            if !wasExpected { onExit(self) }
        }
    }

    private func begin(at now: UInt64) {
        self.condition = .starting
        self.isErased = false
        self.isNew = false
        self.startedAt = now
        self.lastExit = nil
        self.isDamaged = false
        self.stall = nil
        self.confirmedSettings = [:]
        self.hasSettings = false
    }

    /// Takes its agent's word; nil when there is no agent any more.
    public func follow(_ report: AgentReport?, at now: UInt64) {
        let process = report?.nodeProcess
        if process?.id != self.farProcess?.id {
            if self.farProcess != nil {
                self.endedAt = now
            } else if let report, let resumedAt = report.resumedAtNs, self.endedAt == nil {
                // Before anybody was attached.
                self.endedAt = now - min(now, report.clockNs - min(report.clockNs, resumedAt))
            }
            self.condition = .dead
            if process != nil { self.begin(at: now) }
        }
        self.farProcess = process
        self.isStopped = process?.isFrozen ?? false
        guard process == nil else { return self.isAwaited = false }
        self.isDamaged = report?.isDamaged ?? false
        self.lastExit = report == nil ? "its agent is not running" : report?.absence
    }

    /// The state to report; a node whose agent is unreachable counts as running and silent.
    public func state(report: NodeAPI.Status?) -> NodeState {
        var state = NodeState(phase: self.condition.rawValue, report: report)
        state.isRunning = self.pid != nil || self.isOutOfReach
        state.isFrozen = self.isStopped && !self.isOutOfReach
        state.isRefilled = !self.lacksCopies
        state.filling = self.filling
        return state
    }

    /// How it comes back, for whoever reads that it ended.
    public var wayBack: String {
        if self.agent?.contact == .gone { return "start the agent on \(self.agent?.host ?? "?")" }
        return self.isDamaged
            ? "wipe it and rebuild it from the other replicas: atoll fault restart \(self.name) "
                + "--wipe"
            : "restart it: atoll fault restart \(self.name)"
    }

    /// Its disk is gone.
    public func erased() {
        self.isErased = true
        self.isEmpty = true
        self.lacksCopies = true
    }

    /// Sends a signal; false when there is no process.
    @discardableResult
    public func signal(_ number: Int32) -> Bool {
        guard let child = self.child else { return false }
        return (try? child.kill(number)) != nil
    }

    func closeInput() { self.child?.closeInput() }

    /// Returns once there is no process, or its agent has failed to say so.
    public func exited() async {
        await self.agent?.tell()
        guard self.child != nil else { return }
        await withCheckedContinuation { self.exitWaiters.append($0) }
    }

    /// Returns once a local process that was told to exit is gone.
    public func awaitPendingExit() async { if self.condition == .stopping { await self.exited() } }

    /// Kills the process and returns once it is gone.
    public func kill() async {
        self.sendKill()
        await self.exited()
    }

    /// Begins to kill the process, which is gone after ``exited()``.
    public func sendKill() {
        self.agent?.wish = .dead
        guard self.child != nil else { return }
        self.condition = .stopping
        self.signal(SIGKILL)
    }

    /// Stops the process in its tracks, or lets it go on; an agent does so when it is told next.
    public func setStopped(_ isStopped: Bool) {
        if let agent = self.agent {
            if agent.wish != .dead { agent.wish = isStopped ? .frozen : .running }
            return
        }
        guard self.isStopped != isStopped else { return }
        self.isStopped = self.signal(isStopped ? SIGSTOP : SIGCONT) && isStopped
    }
}
