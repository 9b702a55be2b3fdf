import CClock
import ClockControl
import OperatingSystem

/// The command's process, which is set before the handler that reads it is installed.
nonisolated(unsafe) private var commandProcess: pid_t = 0

/// Runs a command and all its descendants on a new skipping clock, which this process controls.
public struct ClockedCommand {
    public enum Outcome: Equatable, Sendable {
        case exited(status: Int32)
        /// The command has been killed, and its results are void.
        case void(VoidRun)
    }

    /// The real time after which the controller looks for a thread that slept without notice.
    private static let pollInterval: Int64 = 300_000

    private let page: ClockPage
    private let host: LinuxClockHost
    private let root: pid_t

    /// Returns when the command and its descendants have ended.
    ///
    /// It passes `signals` on to the command. The caller must have no other children.
    public static func run(_ arguments: [String], forwarding signals: [Int32]) -> Outcome {
        var problem: UnsafePointer<CChar>?
        guard let page = atoll_clock_create(&problem) else {
            return .void(VoidRun(cause: .unavailable(String(cString: problem!))))
        }
        _ = raiseFileDescriptorLimit()
        let host = LinuxClockHost(page: page)
        let preload = getenv("LD_PRELOAD").map { String(cString: $0) }
        atoll_clock_export(page)
        let root = ProcessSupervision.startAdoptingOrphans(arguments)
        unsetenv(ATOLL_CLOCK_PAGE_VARIABLE)
        if let preload { setenv("LD_PRELOAD", preload, 1) } else { unsetenv("LD_PRELOAD") }
        guard root > 0 else {
            return .void(VoidRun(cause: .unavailable(String(cString: strerror(errno)))))
        }

        commandProcess = root
        let handlers = signals.map { signal($0) { kill(commandProcess, $0) } }
        atoll_clock_yield_to_wakers(true)
        defer {
            atoll_clock_yield_to_wakers(false)
            for (number, handler) in zip(signals, handlers) { signal(number, handler) }
        }
        let command = Self(page: page, host: host, root: root)
        var outcome = command.control()
        command.killDescendants()
        if case .exited = outcome, let run = command.readReportedEscape() { outcome = .void(run) }
        guard case .void(var run) = outcome else { return outcome }
        run.leftovers = SharedClock.leftovers(in: page)
        return .void(run)
    }

    private func control() -> Outcome {
        let controller = ClockController(host: self.host)
        var nextReap: Int64 = 0
        while true {
            let activity = self.host.activity
            let outcome = controller.step()
            // The command keeps its entry until it is reaped, so the first search must find it.
            guard self.host.hasFoundThreads else {
                return .void(VoidRun(cause: .unavailable("/proc/loadavg shows no new processes")))
            }
            if let run = self.readReportedEscape() { return .void(run) }
            if case .escaped(let process, let escape) = outcome,
                // After a command has confirmed its results, it only prints them.
                atoll_clock_close(self.page, Int32(ATOLL_CLOCK_ESCAPING))
            {
                let command = SystemProcess(process).leadingArguments(bytesMax: 256)
                return .void(VoidRun(cause: .escape(escape, command: command)))
            }
            if outcome == .held || self.host.realTime > nextReap {
                if let status = self.reap() { return .exited(status: status) }
                nextReap = self.host.realTime + 10_000_000
            }
            let interval = outcome == .held ? 3 * Self.pollInterval : Self.pollInterval
            atoll_clock_sleep(self.page, activity, interval)
        }
    }

    /// Returns the command's status as a shell reports it, once it has ended.
    private func reap() -> Int32? {
        while let (pid, status) = ProcessSupervision.nextEvent() {
            if pid == self.root { return status & 0x7F == 0 ? status >> 8 : 128 + (status & 0x7F) }
        }
        return nil
    }

    /// No timeout would end without the controller, so no process may outlive it.
    private func killDescendants() {
        while true {
            for process in SystemProcess.current.withDescendants.dropFirst() {
                kill(process.pid, SIGKILL)
            }
            var pid: pid_t
            repeat { pid = waitpid(-1, nil, WNOHANG) } while pid > 0
            guard pid == 0 else { return }
            usleep(1_000)
        }
    }

    private func readReportedEscape() -> VoidRun? {
        guard atoll_clock_state(self.page) == ATOLL_CLOCK_ESCAPED else { return nil }
        let record = atoll_clock_escape_of(self.page).pointee
        let command = withUnsafeBytes(of: record.command) { KernelText.strings(in: Array($0)) }
        let detail = withUnsafeBytes(of: record.detail) { KernelText.strings(in: Array($0))[0] }
        let escape: ClockEscape =
            switch Int(record.kind) {
            case ATOLL_ESCAPE_KERNEL_TIMER: .kernelTimer
            case ATOLL_ESCAPE_SOCKET_TIMEOUT: .socketTimeout
            case ATOLL_ESCAPE_OUTSIDE_SERVER: .outsideServer(address: detail)
            case ATOLL_ESCAPE_WAKE_SIGNAL: .wakeSignal
            case ATOLL_ESCAPE_UPTIME: .uptime
            default: .lateMessage
            }
        return VoidRun(cause: .escape(escape, command: command.filter { !$0.isEmpty }))
    }
}
