public import ClusterFiles
public import CommandKit
public import ControlAPI
public import EventLoop
import Glibc
public import Primitives

/// One DAX node's process as its keeper sees it.
///
/// It holds nothing that must be kept, so it is never asked to end: it is killed.
@MainLoop public final class DaxProcess {
    public var node: DaxPlan.Node
    /// Stopped in its tracks (SIGSTOP).
    public private(set) var isStopped = false
    /// What this process said at the latest look; nil when it did not answer.
    public private(set) var status: DaxNodeAPI.Status?
    /// How the last process ended, for people.
    public private(set) var lastExit: String?
    /// Ends that nobody asked for, and starts that failed.
    public private(set) var failures = 0
    /// It is not started before then, by the loop's clock.
    public private(set) var restsUntil: UInt64 = 0
    /// Its cluster's revision that the process has read.
    public var revision = 0
    private var child: ChildProcess?
    private var isKilled = false
    private var hasAnswered = false
    private var startedAt: UInt64 = 0
    private var policy = RestartPolicy()

    init(_ node: DaxPlan.Node) { self.node = node }

    public var name: String { self.node.name }
    public var port: UInt16 { self.node.port }
    public var pid: Int32? { self.child?.pid }
    /// Runs and is not stopped: it should answer.
    public var answers: Bool { self.child != nil && !self.isStopped && !self.isKilled }
    /// The place of the node that it follows, or its own.
    public var primary: Int? { self.status?.primary }

    public var state: String {
        guard self.child != nil, !self.isKilled else { return "dead" }
        guard !self.isStopped else { return "frozen" }
        guard self.status != nil || !self.hasAnswered else { return "silent" }
        return self.primary == nil ? "starting" : "ready"
    }

    /// Starts a process; `onExit` is told whether its end was asked for.
    public func start(
        _ command: ChildProcess.Command,
        on loop: EventLoop,
        onExit: @escaping (_ wasKilled: Bool) -> Void
    ) throws(LoopError) {
        precondition(self.child == nil, "\(self.name) runs already")
        (self.startedAt, self.hasAnswered, self.isKilled) = (loop.now, false, false)
        self.child = try loop.spawn(command) { status, signal in
            (self.child, self.status, self.isStopped) = (nil, nil, false)
            self.lastExit = ChildProcess.end(status: status, signal: signal)
            onExit(self.isKilled)
        }
    }

    /// It has ended by itself, or could not be started; returns the pause before the next start.
    public func fail(_ reason: String, at now: UInt64) -> Nanoseconds {
        let pause = self.policy.ended(after: now - self.startedAt)
        (self.lastExit, self.restsUntil, self.startedAt) = (reason, now + pause, now)
        self.failures += 1
        return pause
    }

    /// The next start need not wait.
    public func wake() { self.restsUntil = 0 }

    /// Takes the answer of the process `pid`, unless that has ended or was stopped since.
    public func hear(_ status: DaxNodeAPI.Status?, of pid: Int32?) {
        guard pid == self.pid, self.answers else { return }
        self.status = status
        self.hasAnswered = self.hasAnswered || status != nil
    }

    /// Begins to kill the process.
    public func kill() {
        guard let child = self.child else { return }
        (self.isKilled, self.status) = (true, nil)
        // One that has just ended needs no signal.
        try? child.kill(SIGKILL)
    }

    /// It was killed, and is not gone yet.
    public var isEnding: Bool { self.child != nil && self.isKilled }

    /// Stops the process in its tracks, or lets it go on.
    public func setStopped(_ isStopped: Bool) {
        guard let child = self.child, isStopped != self.isStopped else { return }
        try? child.kill(isStopped ? SIGSTOP : SIGCONT)
        (self.isStopped, self.status) = (isStopped, nil)
    }

    var report: DaxClusterStatus.Node {
        var node = self.node.status
        (node.pid, node.state, node.restarts) = (self.pid, self.state, self.failures)
        (node.lastExit, node.status) = (self.lastExit, self.status)
        return node
    }
}
