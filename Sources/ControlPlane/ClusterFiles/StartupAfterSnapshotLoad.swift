public import CommandKit
public import JSON
import OperatingSystem

/// The extra state for the first start after a snapshot is loaded.
///
/// Nodes hold elections at once, and replicate nothing to other regions until the snapshot's faults
/// are active again, so queued changes stay queued.
public struct StartupAfterSnapshotLoad: Sendable {
    /// The file that stays in the cluster's directory until the cluster has served.
    public static let fileName = "arrival.json"

    public let name: String
    /// The process id of the supervisor that received the load request; zero for none.
    private let supervisorPID: Int
    public let faults: [JSONValue]

    public init(of name: String, supervisorPID: Int, faults: [JSONValue]) {
        (self.name, self.supervisorPID, self.faults) = (name, supervisorPID, faults)
    }

    public init?(in directory: ClusterDirectory) {
        let path = directory.path + "/" + Self.fileName
        guard let json = try? JSONValue(parsing: Files.read(path)) else { return nil }
        let name = json["name"]?.string ?? "?"
        self.init(
            of: name,
            supervisorPID: json["asked"]?.int ?? 0,
            faults: json.arrayMember("faults")
        )
    }

    public var json: JSONValue {
        [
            "name": .string(self.name), "asked": .integer(self.supervisorPID),
            "faults": .array(self.faults),
        ]
    }

    /// Whether this process was already serving the cluster, so that clients know its endpoints.
    public func isReset(under lock: DirectoryLock) -> Bool {
        // A restarted container repeats the process ID.
        lock.continuesRun && self.supervisorPID == Int(getpid())
    }

    /// Deletes the startup file and the replaced data once the cluster serves.
    public static func cleanUp(in directory: ClusterDirectory) {
        // Leftovers only waste space, or make the next start a snapshot start too.
        try? Files.remove(directory.path + "/" + self.fileName)
        try? Files.remove(SnapshotInstaller(in: directory).replacedFilesPath)
    }
}
