public import CommandKit
import Glibc
public import JSON
import TemporaryClusters
import UserText

/// Where a run leaves what it found: `.atoll/runs/NAME-N/`.
///
/// ```
/// report.html   for people; report.json has all of it, junit.xml the expectations
/// film.json     what its cluster showed; scenario.json what was simulated: for atoll replay
/// traffic.json  what its tables were used for: for atoll cost
/// record/       what clients and replicas saw; gone when it has been measured
/// cluster/      the run's own cluster; gone when it has stopped
/// ```
public struct RunDirectory: Sendable {
    public let name: String
    let number: Int
    public let path: String

    /// Older runs of a name are deleted.
    private static let keptMax = 20

    static var root: String { ClusterDirectory.root + "/runs" }

    /// Makes the next one of a name; nobody else gets the same.
    public static func make(_ name: String) throws(ClusterError) -> RunDirectory {
        do throws(FileError) {
            try Files.createDirectory(self.root)
        } catch {
            throw ClusterError(error.description, hint: "Choose another folder: ATOLL_DIR=/path")
        }
        let known = self.all(name)
        for old in known where Files.exists(old.cluster) { old.removeLeftovers() }
        // Attempts that came to no report take the place of none that did.
        for hasReport in [true, false] {
            let alike = known.filter { Files.exists($0.json) == hasReport }
            for old in alike.dropLast(self.keptMax - 1) { try? Files.remove(old.path) }
        }
        let first = (known.last?.number ?? 0) + 1
        for number in first..<(first + 100) {
            let directory = self.kept(name, number)
            if mkdir(directory.path, 0o755) == 0 { return directory }
            guard errno == EEXIST else { break }
        }
        throw ClusterError(
            "cannot create a folder in \(self.root): \(String(cString: strerror(errno)))",
            hint: "Choose another folder: ATOLL_DIR=/path"
        )
    }

    /// What a run leaves that was killed; one that is under way keeps its own.
    private func removeLeftovers() {
        let isRunning = Files.names(in: self.cluster).contains { name in
            let place = ClusterDirectory(path: "\(self.cluster)/\(name)")
            return ClusterState.read(from: place)?.isRunning ?? false
        }
        guard !isRunning, Files.modified(self.path) < Self.anHourAgo else { return }
        try? Files.remove(self.cluster)
        try? Files.remove(self.record)
    }

    /// A run that has just begun has no state yet.
    private static var anHourAgo: Int { Int(TimeText.now) - 3_600_000_000_000 }

    /// Every run of a name, the oldest first.
    static func all(_ name: String) -> [RunDirectory] {
        Files.names(in: self.root).filter { $0.hasPrefix(name + "-") }.compactMap { file in
            Int(file.dropFirst(name.count + 1)).map { self.kept(name, $0) }
        }.sorted { $0.number < $1.number }
    }

    /// The newest of a name, or of all; a word may also name one run, such as `lose-a-region-3`.
    public static func latest(
        _ word: String?,
        where isWanted: (RunDirectory) -> Bool = { _ in true }
    ) -> RunDirectory? {
        let wanted = self.names.flatMap { self.all($0) }.filter { run in
            let isMeant = word.map { $0 == run.name || $0 == run.folder }
            return (isMeant ?? true) && Files.exists(run.json) && isWanted(run)
        }
        return wanted.max { Files.modified($0.json) < Files.modified($1.json) }
    }

    /// What those runs here are called that have a report.
    public static var names: [String] {
        let files = Files.names(in: self.root).filter { Files.exists("\(root)/\($0)/report.json") }
        let names = files.compactMap { file in
            file.lastIndex(of: "-").map { String(file[..<$0]) }
        }
        return Set(names).sorted()
    }

    /// That ``latest(_:where:)`` has found none.
    public static func lack(of word: String?) -> ClusterError {
        let names = self.names
        return ClusterError(
            word.map { "unknown run \($0)" } ?? "there are no runs in this folder",
            hint: names.isEmpty
                ? "Start one: atoll run -- PROGRAM"
                : "Available runs: \(names.joined(separator: ", "))."
        )
    }

    private static func kept(_ name: String, _ number: Int) -> RunDirectory {
        RunDirectory(name: name, number: number, path: "\(self.root)/\(name)-\(number)")
    }

    /// One that nobody keeps.
    public static func temporary() throws(ClusterError) -> RunDirectory {
        RunDirectory(name: "demo", number: 0, path: try Files.createTemporaryDirectory("demo"))
    }

    /// `lose-a-region-3`.
    public var folder: String { "\(self.name)-\(self.number)" }

    public var topology: String { self.path + "/topology.yaml" }
    var record: String { self.path + "/record" }
    public var cluster: String { self.path + "/cluster" }
    var clusterLog: String { self.path + "/cluster.log" }
    var tablesInUse: String { self.path + "/tables-in-use" }
    var json: String { self.path + "/report.json" }
    public var page: String { self.path + "/report.html" }
    var junit: String { self.path + "/junit.xml" }
    public var traffic: String { self.path + "/traffic.json" }
    public var film: String { self.path + "/film.json" }
    public var scenario: String { self.path + "/scenario.json" }

    /// The run before this one that has a report.
    var previous: RunDirectory? {
        Self.all(self.name).last { $0.number < self.number && Files.exists($0.json) }
    }

    /// Reads one of a run's JSON files.
    public static func read(_ path: String) throws(ClusterError) -> JSONValue {
        try TextFile.readJSON(path, limit: InputLimit("a file of a run", mebibytes: 1_024))
    }

    /// The report, or nil if it is missing or damaged.
    var report: JSONValue? { try? self.readReport() }

    /// Reads the report, or returns nil if the run has none.
    public func readReport() throws(ClusterError) -> JSONValue? {
        var json = Files.exists(self.json) ? try Self.read(self.json) : nil
        json?["folder"] = .string(self.folder)
        return json
    }
}
