import CommandKit
import Primitives
import Simulation

/// `atoll sim --zoo`: every seeded bug, what caught it, and how many seeds that took.
enum SimZoo {
    static let seedsMax: UInt64 = 600

    static func run(_ options: SimOptions, _ console: Console) -> Int32 {
        let bugs = options.bug.map { [$0] } ?? Bug.allCases
        var missed = 0
        for bug in bugs {
            let began = processorSeconds()
            let finding = self.find(bug, options)
            let took = processorSeconds() - began
            let seeds = finding.seed.map { "seed \($0)" } ?? "NOT FOUND"
            console.print(
                SimOutcome.left(bug.name, 28) + SimOutcome.left(seeds, 11)
                    + SimOutcome.right("\(finding.seedsTried) tried", 10)
                    + SimOutcome.right(SimOutcome.decimal(took, 1) + " s", 9)
                    + "  " + finding.catcher + self.flags(finding.given, options.given) + "\n"
            )
            if finding.seed == nil { missed += 1 }
        }
        console.print("\(bugs.count - missed) of \(bugs.count) bugs found\n")
        return missed == 0 ? ExitCode.done : ExitCode.failed
    }

    /// Tries the bug's known seed unless the user chose seeds, and searches if that fails.
    private static func find(_ bug: Bug, _ options: SimOptions) -> ZooFinding {
        var given = options.given
        let hasDuration = options.words.contains("--for")
        var seedsTried = 0
        if !options.hasSeeds {
            if !hasDuration { given.duration = Bug.knownSeedDuration }
            let known = Zoo.find(bug, seeds: bug.knownSeed...bug.knownSeed, given)
            if known.seed != nil { return known }
            seedsTried = known.seedsTried
        }
        if !hasDuration { given.duration = .seconds(20) }
        let last = options.last > options.first ? options.last : options.first + self.seedsMax - 1
        var finding = Zoo.find(bug, seeds: options.first...last, given)
        finding.seedsTried += seedsTried
        return finding
    }

    /// What a seed needs beside what was asked for, to be run again by itself.
    private static func flags(_ given: Swarm.Given, _ asked: Swarm.Given) -> String {
        var words: [String] = []
        if given.isWild != asked.isWild { words.append("--wild") }
        if given.reshapes != asked.reshapes { words.append("--splits") }
        if given.throttles != asked.throttles { words.append("--throttles") }
        if given.archives != asked.archives { words.append("--backups") }
        if given.caches != asked.caches { words.append("--caches") }
        if given.isStrong != asked.isStrong { words.append("--strong") }
        if given.situation != asked.situation, let situation = given.situation {
            words.append("--situation \(situation.rawValue)")
        }
        if given.tables != asked.tables { words.append("--tables \(given.tables.rawValue)") }
        if given.requests != asked.requests {
            words.append("--requests \(given.requests.rawValue)")
        }
        if given.faults != asked.faults, case .kinds(let kinds) = given.faults {
            words.append("--faults " + kinds.map(\.rawValue).joined(separator: ","))
        }
        if given.faults != asked.faults, given.faults == .none { words.append("--faults none") }
        if given.duration != asked.duration {
            words.append("--for \(given.duration / .seconds(1))s")
        }
        if given.rate != asked.rate, let rate = given.rate { words.append("--rate \(rate)") }
        return words.isEmpty ? "" : "  (" + words.joined(separator: " ") + ")"
    }
}
