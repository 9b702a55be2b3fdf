import ClusterFiles
import CommandKit
import Emulators
import EventLoop
import ExploreAnalysis
import JSON
import Primitives
import Redaction

/// The progress of an unfinished exploration, from which the next one continues.
struct SavedExplorationProgress: Codable, Sendable {
    var covered: [FaultCoverageGoal] = []
    var finishedTests: [String] = []
    /// The recorded tests that are finished once these goals are covered.
    var openGoals: [String: [FaultCoverageGoal]] = [:]
    /// The recorded tests that a complete exploration must run again, such as those that race.
    var repeatedTests: [String] = []
    /// The files whose tests depend on each other.
    var wholeFiles: [String] = []
    var hasTransactions = false
    /// The declarations that no test has matched so far.
    var unmatchedDeclarations: [String] = []
    /// The level of the code under test; nil while that is undecided.
    var level: Int?
    var findings: [ExplorationFinding] = []
    var readiness = WriteSafetyMatrix()
    var ladder: FallbackLadder.State?
}

/// Stores the progress of one command line, which is valid only while the user's code is unchanged.
struct ProgressFile {
    private struct Contents: Codable {
        /// A hash of the source files below the working directory.
        var sources: UInt64
        /// The hashes of other files that sent requests.
        var otherFiles: [String: UInt64]
        var progress: SavedExplorationProgress
        /// Nil if the command has no withheld argument.
        var command: SaltedDigest?
    }

    private static let entriesMax = 50_000
    private static let fileBytesMax = 64 << 20
    private static let skippedFolders: Set = [
        "node_modules", "__pycache__", "site-packages", "target",
    ]
    private static let extensions = Set(
        """
        py js mjs cjs jsx ts tsx go mod java kt scala clj rb rs cs fs php swift ex exs c cc cpp h \
        pl sh toml ini cfg yaml yml lock gradle
        """.split(separator: " ")
    )

    private let path: String
    /// Nil if the working directory is too large to check.
    private let sources: UInt64?
    private var otherFiles: [String: UInt64] = [:]
    private let options: ExploreOptions
    private let digest: SaltedDigest?

    init(in folder: String, _ options: ExploreOptions) {
        self.options = options
        self.digest =
            options.command == options.shownCommand ? nil : SaltedDigest(of: options.command)
        var settings = [
            Files.currentDirectory, options.emulator?.rawValue ?? "",
            "\(options.isStrong) \(options.isWholeCommand) \(options.includesTestCode)",
            "\(options.shard)",
            "\(options.hasExplicitEffects) \(options.assumesGlobalTables) "
                + "\(Files.size(AtollBinary.ownPath))",
        ]
        settings += options.runner.arguments + options.tests.sorted()
        settings += options.declarations.map(\.text).sorted()
        let words =
            options.shownCommand + options.effects.map(\.name)
            + options.failingClasses.map(\.rawValue)
            + settings + options.accepted.sorted()
        self.path =
            "\(folder)/progress-\(String(XXHash64.hash(Array(words.shellLine.utf8)), radix: 16))"
        self.sources = Self.listSourceFiles().map { files in
            let lines = (files + options.shownCommand).map { "\($0) \(Self.hashFile(at: $0))" }
            return XXHash64.hash(Array(lines.joined().utf8))
        }
    }

    /// Returns nil if there is no progress, or if it is unreadable or outdated.
    mutating func load() -> SavedExplorationProgress? {
        guard Files.size(self.path) <= Self.fileBytesMax,
            let contents: Contents = try? JSONValue(parsing: Files.read(self.path)).decoded(),
            contents.sources == self.sources,
            contents.command?.matches(self.options.command) != false,
            contents.otherFiles.allSatisfy({ Self.hashFile(at: $0.key) == $0.value })
        else { return nil }
        self.otherFiles = contents.otherFiles
        return contents.progress
    }

    /// Notes the files of a run's call sites, which may be outside the working directory.
    mutating func recordSourceHashes(of run: RecordedTestRun) {
        for frame in run.requests.flatMap({ $0.site?.frames ?? [] })
        where self.otherFiles[frame.file] == nil {
            self.otherFiles[frame.file] = Self.hashFile(at: frame.file)
        }
    }

    /// Saves the progress, and returns whether a later run can continue from it.
    @discardableResult func save(_ progress: SavedExplorationProgress) -> Bool {
        guard let sources = self.sources else { return false }
        var progress = progress
        progress.findings = self.options.redactor.redact(progress.findings, with: progress.findings)
        let contents = Contents(
            sources: sources,
            otherFiles: self.otherFiles,
            progress: progress,
            command: self.digest
        )
        return (try? Files.writeForOwner(JSONValue(encoding: contents).serialized(), to: self.path))
            != nil
    }

    func remove() { try? Files.remove(self.path) }

    private static func hashFile(at path: String) -> UInt64 {
        let size = Files.isDirectory(path) ? 0 : Files.size(path)
        guard size <= self.fileBytesMax else {
            return UInt64(truncatingIfNeeded: Files.modificationTime(path))
        }
        return size > 0 ? XXHash64.hash((try? Files.read(path)) ?? []) : 0
    }

    private static func listSourceFiles() -> [String]? {
        var (folders, files, entryCount) = (["."], [String](), 0)
        while let folder = folders.popLast() {
            for name in Files.entryNames(in: folder) where !name.hasPrefix(".") {
                entryCount += 1
                guard entryCount <= self.entriesMax else { return nil }
                let path = "\(folder)/\(name)"
                if Files.isDirectory(path) {
                    if !self.skippedFolders.contains(name) { folders.append(path) }
                } else if self.extensions.contains(name.split(separator: ".").last ?? "") {
                    files.append(path)
                }
            }
        }
        return files.sorted()
    }
}
