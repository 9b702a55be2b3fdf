import ClusterFiles
import CommandKit
import EventLoop
import Experiments
import JSON
import LabKit
import OperatingSystem
import Primitives
import Redaction
import RunReports
import Topology
import UserText

/// One `atoll run` process of a set.
public final class ChildRun {
    let request: RunRequest
    let directory: String
    /// The most runs that went at a time while this one did, including itself.
    var peakJobs = 1
    private(set) var isHung = false
    private var exit: (status: Int64, signal: Int32)?
    private var process: ChildProcess?
    private var killAt: Nanoseconds?
    private var earlyReportTime = 0
    private let output: ChildOutput
    private let startedAt: Nanoseconds
    private let timeout: Nanoseconds

    static let logFile = "/output.log"
    private static let parentVariable = "ATOLL_SET_PID"
    /// The variable with the names of `--vary`, which reach a run as options of `--set`.
    static let variedVariable = "ATOLL_VARIED"
    /// The time that an interrupted run has to stop its programs and its cluster.
    private static let stopTimeout: Nanoseconds = .seconds(15)
    /// Linux gives such a process a tenth of the processor time of a usual one.
    private static let backgroundNiceness: Int32 = 10

    /// Makes this process end with its set, if a set started it.
    public static func terminateWithSet() {
        guard let parent = ClientEnvironment.current[self.parentVariable] else { return }
        unsetenv(self.parentVariable)
        ParentMonitor.terminateOnParentExit()
        if parent != "\(getppid())" { OperatingSystem.exit(ExitCode.inconclusive) }
    }

    /// The parameters that this process's set varies; empty if no set started it.
    public static var variedNames: Set<String> {
        let text = ClientEnvironment.current[self.variedVariable] ?? ""
        return Set(text.split(separator: ",").map(String.init))
    }

    init(_ request: RunRequest, options: RunSetOptions, on loop: EventLoop) throws(ClusterError) {
        self.request = request
        self.directory = options.runDirectory(forKey: request.key)
        self.timeout = request.timeout ?? options.timeout
        self.startedAt = loop.now
        self.output = try Self.prepare(self.directory, redactor: options.redactor)
        let extra = request.arguments + ["--output", self.directory, "--json"]
        var command = ChildProcess.Command(
            AtollBinary.ownPath,
            options.commandArguments(adding: extra),
            environment: ClientEnvironment.current
                .settingVariables([
                    Self.parentVariable: "\(getpid())",
                    Self.variedVariable: options.variedNames.joined(separator: ","),
                ]).lines
        )
        command.errors = self.output.descriptor
        defer { if let file = command.output { close(file) } }
        do throws(LoopError) {
            command.output = try Files.openLog("/dev/null")
            self.process = try loop.spawn(command) { status, signal in
                self.output.finish()
                self.exit = (status, signal)
            }
        } catch {
            self.output.finish()
            throw ClusterError(error)
        }
        guard request.isBackground, let pid = self.process?.pid else { return }
        setpriority(__priority_which_t(PRIO_PROCESS.rawValue), id_t(pid), Self.backgroundNiceness)
    }

    /// Empties a run's folder, and opens its log.
    private static func prepare(_ directory: String, redactor: Redactor) throws(ClusterError)
        -> ChildOutput
    {
        do throws(FileError) {
            try Files.remove(directory)
            try Files.createPrivateDirectory(directory)
            return try ChildOutput(log: directory + self.logFile, redactor: redactor)
        } catch {
            throw ClusterError(error)
        }
    }

    private var log: String { self.directory + Self.logFile }

    /// Brings the log up to date.
    func copyOutput() { self.output.copy() }

    /// Returns the findings that a run of `--all-orders` has saved since the last call, if any.
    func takeEarlyReport() -> RunResult? {
        let time = Files.modificationTime(self.directory + "/report.json")
        guard time != self.earlyReportTime, !self.hasExited,
            let report = try? RunDirectory.readReport(in: self.directory)
        else { return nil }
        self.earlyReportTime = time
        guard report.isIncomplete == true else { return nil }
        return RunResult(key: self.request.key, directory: self.directory, report: report)
    }

    var hasExited: Bool { self.exit != nil }

    /// Whether the run ended in an orderly way, with a report or with an error message.
    var hasExitedNormally: Bool {
        !self.isHung && self.exit.map { $0.signal == 0 && $0.status <= 2 } == true
    }

    /// The end of the output of the run and its program.
    var lastOutput: String {
        String(decoding: Files.readTail(self.log, limit: 16_384), as: UTF8.self)
    }

    /// Interrupts the run; ``enforceDeadlines(now:)`` kills it if it does not exit.
    func stop(now: Nanoseconds) {
        guard self.killAt == nil else { return }
        self.killAt = now + Self.stopTimeout
        try? self.process?.kill(SIGINT)
    }

    /// Kills the run, whose cluster and programs end with it.
    func kill() { try? self.process?.kill(SIGKILL) }

    func enforceDeadlines(now: Nanoseconds) {
        guard !self.hasExited else { return }
        if let killAt = self.killAt {
            if now >= killAt { self.kill() }
        } else if now - self.startedAt > self.timeout {
            self.isHung = true
            self.stop(now: now)
        }
    }

    /// Accepts the report of an exited run only if the exit status confirms its verdict.
    func readResult() -> RunResult {
        var result = RunResult(key: self.request.key, directory: self.directory)
        if self.hasExitedNormally,
            let report = try? RunDirectory.readReport(in: self.directory),
            Int64(report.verdict.exitCode) == self.exit?.status
        {
            result.report = report
        } else {
            result.problem = "\(self.describeProblem()); see \(self.log)"
        }
        return result
    }

    private func describeProblem() -> String {
        guard !self.isHung, let exit = self.exit else {
            return "the run did not end within \(DisplayFormat.longDuration(self.timeout)) "
                + "(its steps plus --timeout)"
        }
        let prefix = "atoll: "
        if self.hasExitedNormally,
            let line = self.lastOutput.split(separator: "\n").last(where: { $0.hasPrefix(prefix) })
        {
            return TextEscaper.escapeForTerminal(line.dropFirst(prefix.count), max: 300)
        }
        let end = ChildProcess.exitDescription(status: exit.status, signal: exit.signal)
        return "the run ended without a result (\(end))"
    }
}
