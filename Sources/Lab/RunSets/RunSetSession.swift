public import CommandKit
import Experiments
public import RunReports

/// The folder and the executor of a set, from its first run to its last report.
public final class RunSetSession {
    /// The options, with the set's folder.
    public private(set) var options: RunSetOptions
    let progress: RunSetProgress
    private let directory: RunSetDirectory
    private let files: FileChangeMonitor
    let pool: RunPool

    /// Opens a new folder, or that of the unfinished set with the same `identity` and inputs.
    ///
    /// The folder is `options.directory`, or if that is empty a saved run called `name`.
    public init(
        _ plan: RunSetPlan,
        name: String,
        identity: RunSetIdentity,
        options: RunSetOptions,
        progress: RunSetProgress
    ) throws(ClusterError) {
        let arguments =
            options.arguments + options.program + options.included + plan.rows.flatMap(\.arguments)
        self.files = FileChangeMonitor(
            InputFiles(plan: plan.base, experiment: options.experiment, arguments: arguments)
        )
        self.directory = try RunSetDirectory.open(
            name: name,
            output: options.directory.isEmpty ? nil : options.directory,
            identity: identity,
            files: self.files,
            log: progress.log
        )
        var options = options
        options.directory = Files.absolutePath(self.directory.path)
        if let obstacle = plan.concurrencyObstacle, options.jobs != 1 {
            progress.log("one run at a time, because \(obstacle)")
            options.jobs = 1
        }
        if self.directory.isContinued {
            self.files.hasResults = true
            progress.log("continuing the unfinished set in \(options.directory)")
        }
        let machine = MachineCapacity(
            hasLongRuns: plan.hasLongRuns,
            skipsWaiting: plan.base.skipsWaiting
        )
        self.pool = try RunPool(options, on: machine, files: self.files, progress: progress)
        (self.options, self.progress) = (options, progress)
    }

    /// Calls `body` with an executor that stores its results and stops at Ctrl-C; saves its report.
    ///
    /// The runs go to `remote`, or else to this machine. Unless it is interrupted, the set is then
    /// finished.
    public func run(
        on remote: (any RunExecutor)? = nil,
        _ body: (any RunExecutor) throws(ClusterError) -> RunSetReport
    ) throws(ClusterError) -> RunSetReport {
        let executor = StoringExecutor(
            remote ?? self.pool,
            options: self.options,
            progress: self.progress
        ) { try? self.directory.save(outputs: self.files.outputs) }
        let others = Array(InheritedProcessState.stopSignals.dropFirst())
        var report = try InterruptSignal.withHandler(also: others) { () throws(ClusterError) in
            try body(executor)
        }
        report.notes += self.pool.notes
        var edited = self.files.possibleEdit
        if remote != nil, case .edited(let path) = self.files.check() { edited = path }
        if let edited { report.inconclusiveReason = "\(edited) changed while the set ran" }
        let isUnfinished = executor.isInterrupted && !self.pool.isOutdated
        if isUnfinished { report.notes.append("Run the same command again to continue the set.") }
        try RunSetFiles.write(report, to: self.options.directory)
        if !isUnfinished { try self.directory.finish() }
        return report
    }
}
