import ClusterFiles
import CommandKit
import Emulators
import JSON
import TemporaryClusters
import Topology
import UserText

/// The validated command line of `atoll explore`.
struct ExploreOptions: Sendable {
    private static let jobsMax = 64

    var command: [String]
    private(set) var effects = Effect.allCases
    /// Whether the user has named the effects.
    var isExplicit = false
    /// Whether the user has asked for multi-region findings on tables without replicas.
    var assumesGlobalTables = false
    var failingClasses = FindingClass.allCases.filter(\.isDamage)
    /// The fingerprints of the findings that do not fail the run.
    var accepted: Set<String> = []
    let resumes: Bool
    let forks: Bool
    var isStrong: Bool
    var isWholeCommand: Bool
    var includesTestCode: Bool
    private(set) var budget: UInt64?
    private(set) var timeout: UInt64?
    private(set) var jobs = 1
    private(set) var seed: UInt64 = 1
    /// This process takes every `count`th test, or trial of a whole command, from `index` on.
    private(set) var shard = (index: 0, count: 1)
    var port: UInt16 = 0
    var emulator: Emulator?
    var runner: RunnerOptions
    var adapter: LanguageAdapter?
    /// The only tests to explore; empty for all.
    let tests: Set<String>

    init(_ parsed: ParsedCommand) throws(UsageError) {
        self.command = parsed.program
        (self.resumes, self.forks) = (!parsed.has("--no-resume"), !parsed.has("--no-fork"))
        self.isWholeCommand = parsed.has("--whole-command")
        self.includesTestCode = parsed.has("--include-test-code")
        self.isStrong =
            try parsed.choice("--consistency", among: ["eventual", "strong"]) == "strong"
        self.tests = Set(parsed.values("--test"))
        self.runner = RunnerOptions(
            adapter: parsed.value("--adapter"),
            runsFiles: try parsed.choice("--unit", among: ["test", "file"]) == "file",
            listCommand: parsed.value("--list-tests")
        )
        if self.isWholeCommand,
            let option = ["--list-tests", "--unit", "--test"].first(where: parsed.has)
        {
            throw UsageError("--whole-command excludes \(option)", hint: "Omit one of them.")
        }
        try self.chooseEffects(parsed)
        try self.chooseFailingClasses(parsed)
        self.budget = try parsed.duration("--budget")
        self.timeout = try parsed.duration("--timeout")
        self.jobs = Int(try parsed.number("--jobs", in: 1...UInt64(Self.jobsMax)) ?? 1)
        self.seed = try parsed.number("--seed", in: 0...UInt64.max) ?? 1
        self.port = UInt16(try parsed.number("--port", in: 1_024...65_535) ?? 0)
        self.emulator = try parsed.emulator()
        if self.port == 0, self.jobs == 1 { self.port = self.emulator?.fixedPort ?? 0 }
        guard self.port == 0 || self.jobs == 1 else {
            throw UsageError("--port allows only one job", hint: "Omit --jobs or --port.")
        }
        guard let shard = parsed.value("--shard") else { return }
        let numbers = shard.split(separator: "/", omittingEmptySubsequences: false).map {
            Int($0) ?? 0
        }
        guard numbers.count == 2, numbers[0] >= 1, numbers[0] <= numbers[1] else {
            throw UsageError("--shard \(shard) is not a part", hint: "The first of four is 1/4.")
        }
        self.shard = (numbers[0] - 1, numbers[1])
    }

    /// A baseline's length is unknown, so it gets much more time than a trial.
    var baselineTimeout: Job.Timeout { .init(usual: max(self.timeout ?? 0, 600_000_000_000)) }

    /// One hanging test must not use up the budget.
    var firstRunTimeout: Job.Timeout {
        let share = max(self.timeout ?? 0, 30_000_000_000, (self.budget ?? .max) / 4)
        return .init(usual: min(share, self.baselineTimeout.usual))
    }

    func timeout(for baseline: Baseline, allowsSlowRecovery: Bool) -> Job.Timeout {
        if let timeout = self.timeout { return .init(usual: timeout) }
        return .init(
            usual: 5_000_000_000 + 3 * max(baseline.first.nanoseconds, baseline.second.nanoseconds),
            grace: allowsSlowRecovery ? 60_000_000_000 : 0
        )
    }

    func share<Element>(of elements: [Element]) -> [Element] {
        elements.enumerated().filter { $0.offset % self.shard.count == self.shard.index }.map(
            \.element
        )
    }

    private mutating func chooseFailingClasses(_ parsed: ParsedCommand) throws(UsageError) {
        for name in parsed.values("--fail-on").flatMap({ $0.split(separator: ",") }) {
            guard let kind = FindingClass(rawValue: String(name)) else {
                throw UsageError(
                    "--fail-on \(Escape.terminal(name)) is not a class",
                    hint: "The classes are \(FindingClass.names.joined(separator: ", "))."
                )
            }
            if !self.failingClasses.contains(kind) { self.failingClasses.append(kind) }
        }
    }

    private mutating func chooseEffects(_ parsed: ParsedCommand) throws(UsageError) {
        let scope =
            try parsed.choice("--scope", among: ["single-region", "multi-region", "all"]) ?? "all"
        let named = try parsed.effects("--effect")
        let (wanted, skipped) = (
            named.flatMap(\.selection), try parsed.effects("--skip-effect").flatMap(\.selection)
        )
        self.isExplicit = !named.isEmpty
        self.assumesGlobalTables =
            named.contains(where: \.isMultiRegion) || parsed.has("--scope")
            || parsed.has("--consistency")
        self.effects = Effect.allCases.filter {
            (scope == "all" || $0.isMultiRegion == (scope == "multi-region"))
                && (named.isEmpty || wanted.contains($0)) && !skipped.contains($0)
        }
        guard !self.effects.isEmpty else {
            let option = skipped.isEmpty ? "--scope \(scope)" : "--skip-effect"
            throw UsageError("\(option) excludes every --effect", hint: "Omit one of them.")
        }
    }
}

extension ParsedCommand {
    fileprivate func effects(_ option: String) throws(UsageError) -> [Effect] {
        let names = self.values(option).flatMap { $0.split(separator: ",").map(String.init) }
        let known = Effect.allCases.map(\.name)
        if let unknown = names.first(where: { !known.contains($0) }) {
            throw UsageError(
                "unknown effect \(Escape.terminal(unknown))",
                hint: Suggestion.nearest(to: unknown, among: known).map { "Did you mean \($0)?" }
                    ?? "The effects are \(known.joined(separator: ", "))."
            )
        }
        return names.compactMap(Effect.init(rawValue:))
    }

    fileprivate func choice(_ option: String, among words: [String]) throws(UsageError) -> String? {
        guard let word = self.value(option), !words.contains(word) else {
            return self.value(option)
        }
        throw UsageError(
            "\(option) \(Escape.terminal(word)) is not valid",
            hint: "Use one of \(words.joined(separator: ", "))."
        )
    }

    fileprivate func number(_ option: String, in range: ClosedRange<UInt64>) throws(UsageError)
        -> UInt64?
    {
        guard let text = self.value(option) else { return nil }
        guard let number = UInt64(text), range.contains(number) else {
            throw UsageError(
                "\(option) \(Escape.terminal(text)) is not valid",
                hint: "Use a whole number from \(range.lowerBound) to \(range.upperBound)."
            )
        }
        return number
    }

    fileprivate func duration(_ option: String) throws(UsageError) -> UInt64? {
        guard let text = self.value(option) else { return nil }
        let week: UInt64 = 7 * 86_400_000_000_000
        guard let value = try? OptionValue.duration(option, text), (1...week).contains(value) else {
            throw UsageError(
                "\(option) \(Escape.terminal(text)) is not valid",
                hint: "Use a duration of up to a week, such as 30s or 5m."
            )
        }
        return value
    }
}
