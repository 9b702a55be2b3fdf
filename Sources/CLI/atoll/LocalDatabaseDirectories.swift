import ClusterFiles
import CommandKit
import EventLoop
import Gateway
import OperatingSystem

/// The databases of `atoll local` without `-sharedDb`: the main cluster and its `databases/db-N`.
///
/// In each, the file `owner` holds `KEY/REGION`. No path contains text from a request.
struct LocalDatabaseDirectories: LocalDatabaseProvider {
    /// Includes the main cluster; each running database takes three processes.
    static let countMax = 32

    let main: ClusterDirectory
    let delaysStatuses: Bool

    private var root: String { self.main.path + "/databases" }

    /// The directory of every possible database, whether it exists or not.
    var all: [ClusterDirectory] { (0..<Self.countMax).map(self.directory) }

    private func directory(forDatabase number: Int) -> ClusterDirectory {
        number == 0 ? self.main : ClusterDirectory(path: self.root + "/db-\(number)")
    }

    private var ownerFiles: [String] { self.all.map { $0.path + "/owner" } }

    func findDatabase(for identity: [UInt8]) throws(DatabaseError) -> Int? {
        do throws(FileError) {
            for (number, file) in self.ownerFiles.enumerated() where !Files.isMissing(file) {
                if try Files.read(file) == identity { return number }
            }
        } catch {
            throw Self.unavailableError(error.description)
        }
        return nil
    }

    func createDatabase(for identity: [UInt8]) throws(DatabaseError) -> Int {
        let owners = self.ownerFiles
        do throws(FileError) {
            // Only the main cluster passes data without an owner, from -sharedDb, to a new pair.
            for (number, directory) in self.all.enumerated()
            where Files.isMissing(owners[number])
                && (number == 0 || Files.isMissing(directory.nodesDirectory))
            {
                try Files.createDirectory(directory.path)
                try Files.write(identity, to: owners[number])
                return number
            }
        } catch {
            throw Self.unavailableError(error.description)
        }
        throw .limitReached(
            "atoll local keeps at most \(Self.countMax) databases, one for each pair of access key "
                + "and region. Reuse a pair, restart with -sharedDb, or stop it and delete unused "
                + "folders in \(self.root)."
        )
    }

    func startCluster(
        _ number: Int,
        on loop: EventLoop,
        onExit: @escaping (DatabaseError) -> Void
    ) throws(DatabaseError) -> ChildProcess {
        let directory = self.directory(forDatabase: number)
        let path = directory.supervisorLog
        var arguments = ["local", "-sharedDb", "--database", directory.path]
        if self.delaysStatuses { arguments.append("-delayTransientStatuses") }
        do throws(LoopError) {
            let log = try Files.openLog(path)
            defer { close(log) }
            return try loop.spawn(ChildProcess.Command(AtollBinary.ownPath, arguments, output: log))
            {
                onExit(
                    Self.unavailableError(
                        "\(ChildProcess.exitDescription(status: $0, signal: $1)); see \(path)"
                    )
                )
            }
        } catch {
            throw Self.unavailableError(error.description)
        }
    }

    func ports(of number: Int, pid: Int32) -> (node: UInt16, services: UInt16)? {
        // In a container the state of an earlier run may name the same process ID.
        guard let state = ClusterState.read(from: self.directory(forDatabase: number)),
            state.pid == pid,
            state.phase == .ready, state.isRunning, let node = state.nodes.first
        else { return nil }
        return (node.port, state.controlPort)
    }

    private static func unavailableError(_ cause: String) -> DatabaseError {
        .unavailable("Cannot open the database of this access key and region: \(cause)")
    }
}
