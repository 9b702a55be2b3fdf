import CommandKit
import Experiments
import JSON
import OperatingSystem
import Primitives
import Redaction
import Topology

/// The arguments that must be the same to continue a set.
public struct RunSetIdentity {
    let arguments: [String]
    /// The arguments with a placeholder for each withheld value.
    let shownArguments: [String]

    public init(arguments: [String], shownArguments: [String]) {
        (self.arguments, self.shownArguments) = (arguments, shownArguments)
    }
}

/// The folder of a set, which one process locks from the first run to the last report.
///
/// ```
/// report.json      the table so far; also report.html and junit.xml
/// atoll-set.json   the command and the inputs of an unfinished set; empty once it is finished
/// runs/KEY/        the files of one run, with result.json once its result counts
/// ```
final class RunSetDirectory {
    private struct State: Codable {
        var shownArguments: [String]
        var arguments: SaltedDigest
        /// The environment variables and the working directory.
        var environment: SaltedDigest
        var inputs: InputFiles.Snapshot
        var outputs: [String]
    }

    let path: String
    /// Whether the folder has an unfinished set that this one continues.
    private(set) var isContinued = false
    private let lock: Int32
    private var state: State

    private static let stateFile = "/atoll-set.json"
    /// The prefixes of variables that differ between two terminals or logins.
    private static let sessionVariables = [
        "_=", "SHLVL=", "OLDPWD=", "PWD=", "COLUMNS=", "LINES=", "TERM=", "TERM_", "TMUX", "STY=",
        "SSH_", "XDG_SESSION_", "WINDOWID=", "GPG_TTY=", "VSCODE_", "GNOME_TERMINAL_",
    ]

    static func isSet(_ path: String) -> Bool { Files.exists(path + self.stateFile) }

    /// Locks a folder; nil if another process holds it.
    private init?(locking path: String, state: State) {
        let file = OperatingSystem.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        // Another command may hold the lock briefly, only to test it.
        let attempt = try? MainLoop.poll(for: .milliseconds(200), every: 20) {
            flock(file, LOCK_EX | LOCK_NB) == 0 ? true : nil
        }
        guard attempt == true else {
            close(file)
            return nil
        }
        (self.path, self.lock, self.state) = (path, file, state)
    }

    deinit { close(self.lock) }

    /// Continues the unfinished set of the same arguments and inputs, or else begins a new one.
    static func open(
        name: String,
        output: String?,
        identity: RunSetIdentity,
        files: FileChangeMonitor,
        log: (String) -> Void
    ) throws(ClusterError) -> RunSetDirectory {
        let state = State(
            shownArguments: identity.shownArguments,
            arguments: SaltedDigest(of: identity.arguments),
            environment: SaltedDigest(of: self.environment),
            inputs: files.initial,
            outputs: files.outputs
        )
        let paths = output.map { [$0] } ?? RunDirectory.allRuns(named: name).reversed().map(\.path)
        for path in paths where self.readState(in: path)?.shownArguments == state.shownArguments {
            guard let directory = RunSetDirectory(locking: path, state: state),
                let old = self.readState(in: path), old.arguments.matches(identity.arguments)
            else { continue }
            guard let reason = self.findDifference(from: old, to: state) else {
                directory.isContinued = true
                try directory.save(outputs: old.outputs)
                return directory
            }
            log("not continuing the unfinished set, because \(reason)")
            try directory.finish()
        }
        if let output { return try self.begin(at: output, state: state) }
        return try self.begin(at: RunDirectory.createNext(name).path, state: state)
    }

    private static func begin(at path: String, state: State) throws(ClusterError) -> RunSetDirectory
    {
        let hint = "Choose another folder with --output."
        guard self.isSet(path) || Files.entryNames(in: path).isEmpty else {
            throw ClusterError("\(path) has files that do not belong to a set", hint: hint)
        }
        do { try Files.createPrivateDirectory(path) } catch { throw ClusterError(error) }
        guard let directory = RunSetDirectory(locking: path, state: state) else {
            throw ClusterError("\(path) is in use by another set, or is not a folder", hint: hint)
        }
        try directory.finish()
        for name in ["report.json", "report.html", "junit.xml", "runs"] {
            do { try Files.remove("\(path)/\(name)") } catch { throw ClusterError(error) }
        }
        try directory.save(outputs: state.outputs)
        return directory
    }

    private static func findDifference(from old: State, to new: State) -> String? {
        guard old.inputs.isComplete, new.inputs.isComplete else {
            return "its folders have over \(InputFiles.entriesMax) files to check for changes"
        }
        let outputs = Set(old.outputs + new.outputs)
        let changed = new.inputs.changedPaths(since: old.inputs).first { !outputs.contains($0) }
        if let changed { return "\(FileChangeMonitor.displayName(of: changed)) changed" }
        return old.environment.matches(self.environment) ? nil : "the environment variables changed"
    }

    private static var environment: [String] {
        let lines = ClientEnvironment.current.lines.filter { line in
            !self.sessionVariables.contains { line.hasPrefix($0) }
        }
        return lines.sorted() + [Files.currentDirectory]
    }

    private static func readState(in path: String) -> State? {
        try? RunDirectory.readJSON(at: path + self.stateFile).decoded()
    }

    /// Saves the state, with the files that may change without outdating the results.
    func save(outputs: [String]) throws(ClusterError) {
        self.state.outputs = outputs
        try self.writeState(JSONValue(encoding: self.state))
    }

    /// Ends the set, so that no command continues it.
    func finish() throws(ClusterError) { try self.writeState([:]) }

    private func writeState(_ json: JSONValue) throws(ClusterError) {
        do throws(FileError) {
            try Files.writeForOwner(json.serialized(), to: self.path + Self.stateFile)
        } catch {
            throw ClusterError(error)
        }
    }
}
