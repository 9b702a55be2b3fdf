public import CommandKit
public import Experiments
import Primitives
import Redaction
import UserText

/// The rows of a set: every combination of scenarios and values, each with a valid plan.
public struct RunSetPlan {
    public typealias Option = (name: String, value: String)
    /// Loads the experiment with the set's common options and some more.
    public typealias Loader = ([Option]) throws(UsageError) -> ExperimentPlan

    struct Row {
        var key: String
        var scenario: FailureScenario?
        var values: [Option]
        var arguments: [String]
        /// ``arguments`` with a placeholder for each withheld value.
        var shownArguments: [String]
        var inapplicableReason: String?
        /// The time at which the last step ends.
        var duration: Nanoseconds = 0
        /// Whether the run skips the waiting beside one that keeps real time.
        var isBackground = false

        var isLong: Bool { self.duration >= .seconds(60) }
    }

    /// The experiment before any value is varied.
    public let base: ExperimentPlan
    let varied: [VariedSetting]
    private(set) var rows: [Row] = []
    /// The experiment without a scenario, if this is the plan of `atoll test`.
    public private(set) var tested: ExperimentPlan?
    /// The reason that the runs cannot go side by side, if there is one.
    private(set) var concurrencyObstacle: String?

    static let runsMax = 2_000
    static let noFault = ScenarioCatalog.standardNames[0]
    private static let allOrders = "all-orders", ownSteps = "own-steps"
    /// The settings that have an option of their own, unless the experiment declares their names.
    public static let optionSettings = ["replication", "capacity", "consistency"]

    /// Loads every row; `fixed` has the values of `--set` that only some scenarios declare.
    public init(
        scenarios: [FailureScenario],
        varied: [VariedSetting],
        fixed: [Option],
        repeatCount: Int,
        load: Loader
    ) throws(UsageError) {
        self.base = try load(scenarios.isEmpty ? [] : [("--scenario", Self.noFault)])
        self.varied = varied
        let combinations = try Self.combine(varied, runsEach: max(1, scenarios.count) * repeatCount)
        for scenario in scenarios.isEmpty ? [nil] : scenarios.map(Optional.some) {
            for values in combinations {
                // The parameter of one scenario is unknown to the others.
                let known = (fixed + values).filter { name, _ in
                    self.base.parameters[name] != nil || scenario?.accepts(name) == true
                        || !scenarios.contains { $0.accepts(name) }
                }
                do throws(UsageError) {
                    try self.addRow(scenario, values: values, settings: known, load: load)
                } catch {
                    let label = Self.label(scenario, values).joined(separator: " ")
                    throw UsageError(
                        "\(TextEscaper.escapeForTerminal(label)): \(error.message)",
                        hint: error.hint
                    )
                }
            }
        }
    }

    /// Plans `atoll test`: the trials, each scenario, and the file's own steps.
    public init(testing scenarios: [FailureScenario], load: Loader) throws(UsageError) {
        let own = try load([])
        let clock: [Option] = own.prefersSkipping ? [("--clock", "skip")] : []
        self.base = try load([("--scenario", Self.noFault)] + clock)
        (self.varied, self.tested) = ([], own)
        var trials = Row(
            key: Self.allOrders,
            values: [],
            arguments: ["--all-orders"],
            shownArguments: ["--all-orders"]
        )
        trials.inapplicableReason = own.trialObstacle
        self.rows = [trials]
        for scenario in scenarios {
            let limits: [Option] = own.testExpectations(for: scenario).map { ("--expect", $0) }
            let options = limits + own.testSettings(for: scenario).map { ("--set", $0) } + clock
            try self.addRow(scenario, values: [], settings: [], adding: options, load: load)
        }
        if !own.steps.isEmpty {
            try self.addRow(nil, values: [], settings: [], adding: clock, load: load)
            self.rows[self.rows.count - 1].key = Self.ownSteps
        }
        for index in self.rows.indices.dropFirst() {
            self.rows[index].isBackground = self.base.skipsWaiting
        }
    }

    var hasLongRuns: Bool {
        2 * self.rows.count { $0.isLong } > self.rows.count { $0.inapplicableReason == nil }
    }

    /// The rows' indexes with the long rows last, and of those the longest first.
    ///
    /// A set that runs side by side then does not end with one long run alone. A test starts with
    /// its cheapest rows instead, so that its first findings come early.
    var parallelOrder: [Int] {
        guard self.tested == nil else {
            return self.rows.indices.sorted { self.rows[$0].duration < self.rows[$1].duration }
        }
        let key = { (index: Int) in self.rows[index].isLong ? .max - self.rows[index].duration : 0 }
        return self.rows.indices.sorted { key($0) < key($1) }
    }

    private static func combine(_ varied: [VariedSetting], runsEach: Int) throws(UsageError)
        -> [[Option]]
    {
        guard varied.reduce(runsEach, { min($0 * $1.values.count, self.runsMax + 1) }) <= runsMax
        else {
            throw UsageError(
                "the set has more than \(self.runsMax) runs",
                hint: "Scenarios, values and --repeat multiply; use fewer of them."
            )
        }
        return varied.reduce([[]]) { combinations, setting in
            combinations.flatMap { head in setting.values.map { head + [(setting.name, $0)] } }
        }
    }

    private mutating func addRow(
        _ scenario: FailureScenario?,
        values: [Option],
        settings: [Option],
        adding extra: [Option] = [],
        load: Loader
    ) throws(UsageError) {
        let selection: [Option] = (scenario.map { [("--scenario", $0.argument)] } ?? []) + extra
        let options = selection + settings.map(self.makeOption)
        let shown = settings.map { name, value -> Option in
            let isShown =
                values.contains { $0.name == name } || self.base.showsParameter(name, value: value)
            return self.makeOption((name, isShown ? value : Redactor.placeholder))
        }
        var row = Row(
            key: self.makeKey(Self.label(scenario, values)),
            scenario: scenario,
            values: values,
            arguments: options.flatMap { [$0, $1] },
            shownArguments: (selection + shown).flatMap { [$0, $1] }
        )
        do throws(UsageError) {
            let plan = try load(options)
            guard !plan.comparesConsistencyModes else {
                throw UsageError(
                    "a row needs a single consistency mode",
                    hint: "Use --consistency strong, or --vary consistency=eventual,strong."
                )
            }
            row.duration = plan.end
            self.concurrencyObstacle = self.concurrencyObstacle ?? plan.concurrencyObstacle
        } catch {
            // Whether a scenario applies can depend on the values, such as the consistency.
            let calm = try? load([("--scenario", Self.noFault)] + options.dropFirst())
            row.inapplicableReason = scenario?.inapplicableReason(for: calm ?? self.base)
            if row.inapplicableReason == nil { throw error }
        }
        self.rows.append(row)
    }

    private func makeOption(_ setting: Option) -> Option {
        Self.optionSettings.contains(setting.name) && self.base.parameters[setting.name] == nil
            ? ("--" + setting.name, setting.value) : ("--set", "\(setting.name)=\(setting.value)")
    }

    private static func label(_ scenario: FailureScenario?, _ values: [Option]) -> [String] {
        (scenario.map { [$0.name] } ?? []) + values.map { "\($0)=\($1)" }
    }

    /// Returns a file name for a row, with a hash where the name alone would be ambiguous.
    private func makeKey(_ label: [String]) -> String {
        let isPlain = { (letter: Character) in
            letter.isASCII && (letter.isLetter || letter.isNumber || "-=_".contains(letter))
        }
        let text = label.joined(separator: "_")
        let key = String(text.prefix(80).map { isPlain($0) ? $0 : "-" })
        if key == text, !self.rows.contains(where: { $0.key == key }) { return key }
        let hash = XXHash64.hash(Array(label.joined(separator: "\0").utf8))
        return key + "-" + String(hash >> 16, radix: 16)
    }
}
