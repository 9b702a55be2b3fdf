import ClusterFiles
import CommandKit
import EventLoop
import Experiments
import OperatingSystem
import Primitives
import RunReports
import Topology

/// A child process that runs a built-in experiment in a demo's temporary folder.
@MainLoop struct DemoExperiment {
    private let name: String
    private let logPath: String
    private let runPath: String
    private let program: ManagedChildProcess

    /// Starts the experiment.
    init(named name: String, in directory: RunDirectory, on loop: EventLoop) throws(ClusterError) {
        let logPath = directory.path + "/experiment.log"
        do throws(FileError) {
            // This copy takes precedence over a user's experiment of the same name.
            let plan = EmbeddedFiles.bytes(of: "experiments/\(name).yaml")
            try Files.write(plan, to: "\(directory.path)/\(name)")
        } catch {
            throw ClusterError(error)
        }
        let log = open(logPath, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard log >= 0 else { throw ClusterError(FileError("write", logPath)) }
        defer { close(log) }
        self.program = try ManagedChildProcess(
            [AtollBinary.ownPath, "run", name],
            isLine: false,
            in: directory.path,
            ClientEnvironment.current.settingVariables(["ATOLL_DIR": directory.cluster]),
            output: log,
            on: loop
        )
        self.name = name
        self.logPath = logPath
        self.runPath = "\(directory.cluster)/runs/\(name)-1"
    }

    /// Waits for the experiment to end, and returns its report whatever the verdict.
    func waitForReport() async throws(ClusterError) -> RunReport {
        _ = await self.program.waitForExit()
        guard Files.exists(self.runPath + "/report.json") else {
            let log = String(decoding: (try? Files.read(self.logPath)) ?? [], as: UTF8.self)
            throw ClusterError("\"atoll run \(self.name)\" failed:\n\(log)", hint: "")
        }
        return try RunDirectory.readReport(in: self.runPath)
    }

    func stop() async { await self.program.stop() }
}
