public import CommandKit
public import ControlAPI
public import JSON
import Primitives
import Simulation

/// The branches of a play, and the one simulation that stands at some point of one of them.
///
/// Going back builds a new simulation, and repeats the branch's steps up to that point.
@MainLoop public final class Playground {
    /// A point of a branch.
    ///
    /// Several steps can have one time, so it also counts the steps.
    public struct Position: ControlAPIMessage {
        public var branch: Int = 0
        public var atUs: UInt64 = 0
        /// The steps that have run; nil means all up to that time.
        @OmitIfNil public var done: Int?
        public init() {}
    }

    struct Branch {
        var file: PlayFile
        var script: DemoScript
        /// The branch that this one has left, and when.
        var fork: (branch: Int, at: Nanoseconds)?
    }

    /// A page can list this many.
    static let branchesMax: Int = 20
    /// The file's last step is the one that saving adds.
    static let actionsMax: Int = DemoScriptReader.stepsMax - 1

    private(set) var branches: [Int: Branch]
    private var branchCount: Int = 1
    private(set) var current: Int = 0
    private(set) var player: ScriptPlayer

    var simulation: SimulatedBackend { self.player.simulation }

    public init(_ file: PlayFile) async throws {
        let script = try file.makeScript()
        self.branches = [0: Branch(file: file, script: script)]
        self.player = ScriptPlayer(simulating: script)
        try await self.player.prepare()
    }

    var position: Position {
        Position {
            ($0.branch, $0.atUs) = (self.current, self.player.elapsed / 1_000)
            $0.done = self.player.performed.count
        }
    }

    func findBranch(_ id: Int) throws(ClusterError) -> Branch {
        if let branch = self.branches[id] { return branch }
        throw ClusterError("this branch has been deleted", hint: "Reload the page.")
    }

    // MARK: Time

    func seek(to position: Position) async throws(ClusterError) {
        let branch = try self.findBranch(position.branch)
        guard position.atUs <= DemoScriptReader.timeMax / 1_000 else { throw Self.timeLimitError }
        let time = Nanoseconds.microseconds(position.atUs)
        let steps = branch.file.steps
        let (earlier, due) = (steps.count { $0.at < time }, steps.count { $0.at <= time })
        let count = min(max(position.done ?? due, earlier), due)
        if position.branch != self.current || time < self.player.elapsed
            || count < self.player.performed.count
        {
            (self.player, self.current) = (ScriptPlayer(simulating: branch.script), position.branch)
            try await self.player.prepare()
        }
        while self.player.performed.count < count { try await self.player.performStep() }
        try await self.player.advance(to: time)
        self.noteEnd()
    }

    private static var timeLimitError: ClusterError {
        let limit = DisplayFormat.duration(DemoScriptReader.timeMax)
        return ClusterError("a play lasts at most \(limit)", hint: "Go back, and start a branch.")
    }

    /// Plays on for a time, or until a condition holds.
    func play(for span: Nanoseconds, until stops: (() -> Bool)?) async throws(ClusterError) {
        guard self.player.elapsed < DemoScriptReader.timeMax else { throw Self.timeLimitError }
        let end = min(self.player.elapsed + span, DemoScriptReader.timeMax)
        // This is below the shortest latency, so that no message is sent and received unseen.
        let tick = stops == nil ? span : Nanoseconds.microseconds(10)
        while stops?() != true {
            let next = self.player.script.steps.dropFirst(self.player.performed.count).first?.at
            if next == self.player.elapsed {
                try await self.player.performStep()
                continue
            }
            guard self.player.elapsed < end else { break }
            self.simulation.sleep(for: min(tick, min(end, next ?? end) - self.player.elapsed))
        }
        self.noteEnd()
    }

    private func noteEnd() {
        let end = max(self.branches[self.current]?.file.end ?? 0, self.player.elapsed)
        self.branches[self.current]?.file.end = end
    }

    // MARK: Actions

    /// Runs a step of a demo file at a position.
    ///
    /// In the past, that starts a new branch.
    public func act(_ step: JSONValue, at position: Position) async throws(ClusterError) -> Position
    {
        try await self.seek(to: position)
        let old = try self.findBranch(self.current)
        let (now, done) = (self.player.elapsed, self.player.performed.count)
        let isInPast = now < old.file.end || done < old.file.steps.count
        guard !isInPast || self.branches.count < Self.branchesMax else {
            throw ClusterError(
                "a play has at most \(Self.branchesMax) branches",
                hint: "Delete one."
            )
        }
        guard done < Self.actionsMax else {
            let hint = "Go back, and start a branch."
            throw ClusterError("a branch has at most \(Self.actionsMax) actions", hint: hint)
        }
        if let key = ["at", "wait", "show", "expect", "until"].first(where: { step[$0] != nil }) {
            throw ClusterError("an action of a play has no \(key)", hint: "Remove it.")
        }
        var file = old.file
        (file.steps, file.end) = (file.steps.prefix(done) + [.init(at: now, body: step)], now)
        do {
            let script = try file.makeScript()
            self.player.script = script
            try await self.player.performStep()
            let id = isInPast ? self.branchCount : self.current
            self.branches[id] = Branch(
                file: file,
                script: script,
                fork: isInPast ? (self.current, now) : old.fork
            )
            (self.current, self.branchCount) = (id, max(self.branchCount, id + 1))
        } catch {
            // A step fails before it has any effect.
            self.player.script = old.script
            throw Self.removingPlace(from: error)
        }
        return self.position
    }

    /// The user has seen no file, so its line would only confuse.
    private static func removingPlace(from error: any Error) -> ClusterError {
        let failure = error as? ClusterError
        let message = failure?.message ?? (error as? UsageError)?.message ?? "\(error)"
        let lines = message.split(separator: "\n").map { line in
            line.hasPrefix(PlayFile.path)
                ? line.dropFirst(PlayFile.path.count).drop { $0 != " " }.dropFirst() : line
        }
        return ClusterError(lines.joined(separator: "; "), hint: failure?.hint ?? "")
    }

    public func deleteBranch(_ id: Int) throws(ClusterError) {
        _ = try self.findBranch(id)
        guard self.branches.count > 1 else {
            throw ClusterError("this is the only branch", hint: "Go back to its start instead.")
        }
        self.branches[id] = nil
    }

    /// Returns a branch as the text of a demo file.
    public func save(branch id: Int) throws(ClusterError) -> String {
        try self.findBranch(id).file.text
    }

    // MARK: Two futures

    /// Plays branches up to the same time, and returns what happened in each.
    public func compare(_ ids: [Int]) async throws(ClusterError) -> JSONValue {
        let branches = try ids.map { id throws(ClusterError) in try self.findBranch(id) }
        let end = branches.map(\.file.end).max() ?? 0
        var futures: [JSONValue] = []
        for (id, branch) in zip(ids, branches) {
            var script = branch.script
            script.steps.append(.init(action: .say(""), at: end))
            let player = ScriptPlayer(simulating: script)
            let slides = try await player.play()
            let conflicts = script.shownTables.flatMap {
                player.simulation.readConflicts(of: $0.name)
            }
            let lags = script.tables.map(\.name).flatMap(player.simulation.readLag)
            let pending = player.simulation.countPendingChanges(of: script.tables.map(\.name))
            futures.append([
                "branch": .integer(id), "rows": .array(player.rows.map(JSONValue.strings)),
                "steps": .array(branch.script.steps.indices.map(player.describeStep)),
                "events": .array(slides.flatMap(\.events).map(\.json)),
                "lost": .strings(conflicts.map(\.sentence)),
                "lagMaxUs": lags.compactMap(\.max).max().map { .integer($0 / 1_000) } ?? .null,
                "pending": pending.map { .integer($0) } ?? .null,
            ])
        }
        return ["endUs": .integer(end / 1_000), "futures": .array(futures)]
    }
}
