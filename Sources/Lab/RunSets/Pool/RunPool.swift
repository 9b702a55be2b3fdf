import CommandKit
import EventLoop
import OperatingSystem
import Primitives
import RunReports

/// Runs requests side by side as child processes, and fewer at a time if they disturb each other.
final class RunPool: RunExecutor {
    private struct Attempts {
        var count = 0
        var runsAlone = false
        var notes: [String] = []
    }

    private(set) var jobs: Int
    /// The reason that no more runs start.
    private(set) var stopReason: String?
    /// Whether the application changed after the first result.
    private(set) var isOutdated = false
    /// Sentences about the whole set.
    private(set) var notes: [String] = []
    /// Receives the findings of a run that is still searching.
    var onEarlyReport: (RunResult) -> Void = { _ in }

    private let options: RunSetOptions
    private let files: FileChangeMonitor
    private let progress: RunSetProgress
    private let loop: EventLoop
    private let machine: MachineCapacity
    private var queue: [RunRequest] = []
    private var running: [ChildRun] = []
    private var attempts: [String: Attempts] = [:]
    private var nextStart: Nanoseconds = 0
    /// Whether a run could not start even alone, so that other runs are not the cause.
    private var failsAlone = false
    private var hasNamedWrittenFile = false

    init(
        _ options: RunSetOptions,
        on machine: MachineCapacity,
        files: FileChangeMonitor,
        progress: RunSetProgress
    ) throws(ClusterError) {
        (self.options, self.files, self.progress) = (options, files, progress)
        (self.machine, self.jobs) = (machine, options.jobs ?? machine.jobs)
        do { self.loop = try EventLoop() } catch { throw ClusterError(error) }
    }

    var isInterrupted: Bool { self.stopReason != nil }

    func run(_ requests: [RunRequest], onResult: (RunResult) -> Void) throws(ClusterError)
        -> [RunResult]
    {
        var results: [String: RunResult] = [:]
        self.queue = requests
        defer {
            self.stopRunning()
            self.progress.clearStatus()
        }
        while !self.isInterrupted, !(self.queue.isEmpty && self.running.isEmpty) {
            try self.startNextIfDue()
            self.progress.showStatus(running: self.running.map(\.request.key))
            self.wait()
            for result in self.running.compactMap({ $0.takeEarlyReport() }) {
                self.onEarlyReport(result)
            }
            while let index = self.running.firstIndex(where: \.hasExited) {
                let run = self.running.remove(at: index)
                guard !self.isInterrupted, self.checkFiles(after: run), let result = self.judge(run)
                else { continue }
                self.files.hasResults = true
                results[result.key] = result
                onResult(result)
            }
        }
        return requests.map {
            let directory = self.options.runDirectory(forKey: $0.key)
            return results[$0.key]
                ?? RunResult(key: $0.key, directory: directory, problem: self.stopReason)
        }
    }

    /// Starts no more runs, and gives `reason` to those that have no result.
    func stop(because reason: String) { self.stopReason = reason }

    // MARK: Processes

    private func startNextIfDue() throws(ClusterError) {
        guard let request = self.queue.first else { return }
        if !self.running.isEmpty {
            let all = [request] + self.running.map(\.request)
            guard self.running.count < self.jobs, self.loop.now >= self.nextStart,
                !all.contains(where: { self.attempts[$0.key]?.runsAlone == true })
            else { return }
        }
        self.queue.removeFirst()
        self.running.append(try ChildRun(request, options: self.options, on: self.loop))
        self.nextStart = self.loop.now + self.machine.startInterval
        for run in self.running { run.peakJobs = max(run.peakJobs, self.running.count) }
    }

    /// Handles exits, timeouts and interrupts for a moment.
    private func wait() {
        _ = self.loop.startTimer(afterNanoseconds: .milliseconds(100)) { self.loop.stop() }
        self.loop.run()
        for run in self.running {
            run.copyOutput()
            run.enforceDeadlines(now: self.loop.now)
        }
        guard InterruptSignal.wasReceived else { return }
        InterruptSignal.reset()
        if self.isInterrupted {
            for run in self.running { run.kill() }
        } else {
            self.stopReason = "the set was interrupted"
            self.progress.log("interrupted: stopping the runs; press Ctrl-C again to stop now")
        }
    }

    private func stopRunning() {
        for run in self.running { run.stop(now: self.loop.now) }
        while !self.running.allSatisfy(\.hasExited) { self.wait() }
        self.running = []
    }

    // MARK: Disturbed runs

    /// Returns whether a run counts, given the changes to files and regardless of its verdict.
    private func checkFiles(after run: ChildRun) -> Bool {
        switch self.files.check() {
        case nil: return true
        case .edited(let path) where self.files.hasResults:
            self.isOutdated = true
            self.stopReason = "\(path) changed while the set ran"
            self.addNote("\(path) changed while the set ran, so its results are outdated.")
        case .edited(let path):
            self.progress.log("\(path) changed: starting again")
            self.restartAll(after: run, because: "\(path) changed")
        case .written(let path):
            guard !self.hasNamedWrittenFile else { return true }
            self.hasNamedWrittenFile = true
            let isAdjustable = self.options.jobs == nil && self.jobs > 1
            self.addNote(
                "\(path) changed during a run, and all runs share it"
                    + (isAdjustable ? ", so they go one at a time" : "")
                    + ". If your program writes it, put it in $ATOLL_RUN_DIR."
            )
            if isAdjustable { self.jobs = 1 }
            // A file that earlier runs left alone may be this run's reaction to its fault.
            guard isAdjustable, run.peakJobs > 1, self.files.isWrittenByEveryRun else {
                return true
            }
            self.restartAll(after: run, because: "it shared \(path) with other runs")
        }
        return false
    }

    /// Returns a run's final result, or nil after queuing the run again.
    private func judge(_ run: ChildRun) -> RunResult? {
        var result = run.readResult()
        result.notes = self.attempts[result.key]?.notes ?? []
        result.hadNeighbors = run.peakJobs > 1
        guard run.hasExitedNormally else { return result }
        if result.report == nil, self.failsAlone || !result.hadNeighbors {
            // The notes of earlier attempts blame the other runs.
            (self.failsAlone, result.notes) = (true, [])
        }
        guard result.hadNeighbors else { return result }
        let disturbance = RunDisturbance(report: result.report, output: run.lastOutput)
        if disturbance.hasPortConflict {
            self.jobs = 1
            self.addNote("A program found its port in use, so the runs go one at a time.")
            self.restartAll(after: run, because: "its port was taken")
            return nil
        }
        guard let report = result.report else {
            if self.failsAlone { return result }
            self.repeatRun(run, because: "could not start beside other runs")
            return nil
        }
        if disturbance.isOverloaded {
            guard report.verdict != .inconclusive else {
                self.repeatRun(run, because: "was inconclusive on a busy machine")
                return nil
            }
            self.jobs = min(self.jobs, run.peakJobs - 1)
        }
        return result
    }

    /// Queues a run with fewer neighbors, and with none the second time.
    private func repeatRun(_ run: ChildRun, because reason: String) {
        let key = run.request.key
        self.jobs = min(self.jobs, run.peakJobs - 1)
        let runsAlone = self.jobs == 1 || self.attempts[key] != nil
        let note =
            "\(key) \(reason) (see \(self.keepAttempt(run))), and is repeated "
            + (runsAlone ? "alone." : "with at most \(self.jobs) runs at a time.")
        self.attempts[key]?.runsAlone = runsAlone
        self.attempts[key]?.notes.append(note)
        self.progress.log(note)
        self.queue.insert(run.request, at: 0)
    }

    /// Queues an exited run and all that are in flight again.
    private func restartAll(after run: ChildRun, because reason: String) {
        self.queue = ([run] + self.running).map(\.request) + self.queue
        for exited in [run] + self.running.filter(\.hasExited) {
            let hasFailed = exited.readResult().report?.verdict == .failed
            let (key, path) = (exited.request.key, self.keepAttempt(exited))
            guard hasFailed else { continue }
            let note = "\(key) failed while \(reason), so that run does not count (see \(path))."
            self.attempts[key]?.notes.append(note)
            self.progress.log(note)
        }
        self.files.recordRestart()
        self.stopRunning()
    }

    /// Moves the folder of a run that will be repeated aside, and returns its new path.
    private func keepAttempt(_ run: ChildRun) -> String {
        let number = (self.attempts[run.request.key]?.count ?? 0) + 1
        self.attempts[run.request.key, default: Attempts()].count = number
        let path = "\(run.directory).attempt-\(number)"
        try? Files.remove(path)
        try? Files.move(run.directory, to: path)
        return path
    }

    private func addNote(_ note: String) {
        self.notes.append(note)
        self.progress.log(note)
    }
}
