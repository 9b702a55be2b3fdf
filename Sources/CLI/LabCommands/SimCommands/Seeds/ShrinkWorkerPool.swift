import Checkers
import CommandKit
import JSON
import LabKit
import OperatingSystem
import Primitives
import Simulation

/// Runs the scenarios of `--shrink` in parallel child processes.
///
/// This lets an obsolete run be killed, and turns a failed precondition into an ordinary failure.
final class ShrinkWorkerPool: ShrinkTrialRunner {
    let parallelism: Int
    private let stop: StopSignalBlocker
    private var processes: [SimWorkerProcess] = []
    /// Whether a process could not be started, so that some scenarios did not run.
    private(set) var hasSpawnFailed = false

    /// The milliseconds between checks for a signal.
    private static let pause: Int32 = 200

    init(parallelism: Int, _ stop: StopSignalBlocker) {
        self.parallelism = parallelism
        self.stop = stop
        // Writing to a dead worker must not kill this process.
        signal(SIGPIPE, SIG_IGN)
    }

    var isStopped: Bool { self.stop.isPending || self.hasSpawnFailed }

    func findFirstMatchingScenario(
        _ scenarios: [Scenario],
        options: SimulationOptions,
        where isWanted: (ShrinkTrialResult) -> Bool
    ) -> (place: Int, trial: ShrinkTrialResult)? {
        precondition(scenarios.count <= self.parallelism, "at most one scenario per worker")
        while self.processes.count < scenarios.count {
            guard let process = self.startWorker() else { return nil }
            self.processes.append(process)
        }
        for (index, scenario) in scenarios.enumerated() {
            let order: JSONValue = ["options": options.json, "scenario": scenario.json]
            self.processes[index].writeInput(order.serialized() + [0x0A])
        }
        var trials: [ShrinkTrialResult?] = scenarios.map { _ in nil }
        defer {
            for index in trials.indices where trials[index] == nil { self.restartWorker(index) }
        }
        while !self.isStopped {
            for index in trials.indices where trials[index] == nil {
                trials[index] = self.takeResult(fromWorker: index)
            }
            // The first in list order decides, regardless of which finishes first.
            let known = trials.prefix { $0 != nil }.compactMap { $0 }
            if let index = known.firstIndex(where: isWanted) { return (index, known[index]) }
            if known.count == trials.count { return nil }
            SimWorkerProcess.pollOutput(of: &self.processes, milliseconds: Self.pause)
        }
        return nil
    }

    func terminateWorkers() {
        for index in self.processes.indices { self.processes[index].terminate() }
    }

    private func startWorker() -> SimWorkerProcess? {
        let process = SimWorkerProcess(["--shrink", "--worker"], hasInput: true)
        if process == nil { self.hasSpawnFailed = true }
        return process
    }

    private func takeResult(fromWorker index: Int) -> ShrinkTrialResult? {
        if let record = self.processes[index].takeOutputRecord() {
            return (try? JSONValue(parsing: Array(record.utf8))).flatMap {
                ShrinkTrialResult(json: $0)
            }
        }
        guard !self.processes[index].isOpen else { return nil }
        self.processes[index].terminate()
        let process = self.processes[index]
        self.restartWorker(index)
        // A worker that was stopped by a signal found no failure.
        if [SIGINT, SIGTERM, SIGHUP].contains(process.signal) {
            return ShrinkTrialResult(failure: nil)
        }
        let text = process.cause ?? process.exitDescription
        return ShrinkTrialResult(
            failure: SimulationFailure(source: .process, text: text, at: .zero)
        )
    }

    private func restartWorker(_ index: Int) {
        self.processes[index].terminate()
        if let process = self.startWorker() { self.processes[index] = process }
    }

    // MARK: The other side

    /// Runs scenarios from standard input until it ends.
    static func runWorker(_ console: Console) -> Int32 {
        while let line = readLine() {
            guard let order = try? JSONValue(parsing: Array(line.utf8)),
                let scenario = try? Scenario(json: order["scenario"] ?? .null)
            else { return ExitCode.usageError }
            let options = SimulationOptions(json: order["options"] ?? .null)
            let trial = ShrinkTrialResult(Simulator.run(scenario, options))
            console.printVerbatim(
                String(decoding: trial.json.serialized(), as: UTF8.self) + "\u{1e}\n"
            )
        }
        return ExitCode.success
    }
}

extension SimulationOptions {
    fileprivate var json: JSONValue {
        var value: JSONValue = [
            "invariants": .bool(self.checksInvariants), "history": .bool(self.keepsHistory),
            "endsWithFaults": .bool(self.endsWithFaults),
        ]
        if let bug = self.bug { value["bug"] = .string(bug.name) }
        if let checks = self.checks {
            value["checks"] = .array(checks.map { .string($0.rawValue) })
        }
        return value
    }

    fileprivate init(json: JSONValue) {
        self.init()
        self.checksInvariants = json["invariants"]?.bool ?? true
        self.keepsHistory = json["history"]?.bool ?? true
        self.endsWithFaults = json["endsWithFaults"]?.bool ?? false
        self.bug = json["bug"]?.string.flatMap { InjectedBug(name: $0) }
        self.checks = json["checks"]?.array?.compactMap { $0.string.flatMap(ConsistencyCheck.init) }
    }
}

extension ShrinkTrialResult {
    fileprivate var json: JSONValue {
        var value: JSONValue = [
            "phase": .string(self.phase), "clientsBegan": .integer(self.clientsBegan.nanoseconds),
            "operations": .integer(self.operations), "drawn": .integer(self.generatedCount),
        ]
        guard let failure = self.failure else { return value }
        value["source"] = .string(failure.source.rawValue)
        value["text"] = .string(failure.text)
        value["at"] = .integer(failure.at.nanoseconds)
        if let check = failure.check { value["check"] = .string(check.rawValue) }
        if let rule = failure.rule { value["rule"] = .string(rule) }
        return value
    }

    fileprivate init?(json: JSONValue) {
        guard let phase = json["phase"]?.string else { return nil }
        var failure: SimulationFailure?
        if let source = json["source"]?.string.flatMap(SimulationFailure.Source.init),
            let text = json["text"]?.string
        {
            failure = SimulationFailure(
                source: source,
                check: json["check"]?.string.flatMap(ConsistencyCheck.init),
                rule: json["rule"]?.string,
                text: text,
                at: Instant(nanoseconds: json["at"]?.uint64 ?? 0)
            )
        }
        self.init(failure: failure)
        self.phase = phase
        self.clientsBegan = Instant(nanoseconds: json["clientsBegan"]?.uint64 ?? 0)
        self.operations = json["operations"]?.uint64 ?? 0
        self.generatedCount = json["drawn"]?.uint64 ?? 0
    }
}
