public import CommandKit
import Topology
import UserText

/// Finds the standard scenarios and the user's.
public enum ScenarioCatalog {
    public static let standardNames = [
        "no-fault", "region-dead", "region-silent", "region-cut", "region-errors", "region-refuses",
        "region-slow", "dynamodb-down", "writes-fail", "standby-down", "partition", "one-way-cut",
        "slow-replication", "early-failback", "flapping", "clock-skew", "evacuation", "region-lost",
        "failover-in-partition", "failover-with-lag", "failover-with-skew", "failover-with-surge",
        "short-outage", "throttled-replica",
    ]

    static let folder = BuiltInFiles.experiments + "/scenarios/"
    private static let countMax = 1_000

    /// Loads `no-fault` and then each selection: a built-in set, a name, a file or a folder.
    public static func resolve(_ selection: [String]) throws(UsageError) -> [FailureScenario] {
        var arguments = [self.standardNames[0]]
        for word in selection { arguments += try self.expand(word) }
        guard arguments.count <= self.countMax else {
            throw UsageError("more than \(self.countMax) scenarios", hint: "Select fewer.")
        }
        var scenarios: [FailureScenario] = []
        for argument in arguments {
            let scenario = try self.load(argument)
            guard let other = scenarios.first(where: { $0.name == scenario.name }) else {
                scenarios.append(scenario)
                continue
            }
            guard Files.resolvingSymlinks(other.path) == Files.resolvingSymlinks(scenario.path)
            else {
                throw UsageError(
                    "the scenarios \(other.argument) and \(argument) have the same name",
                    hint: "Rename the file. A name ends at its first dot."
                )
            }
        }
        return scenarios
    }

    private static func expand(_ word: String) throws(UsageError) -> [String] {
        if word == "standard" { return self.standardNames }
        guard !self.standardNames.contains(word), Files.isDirectory(word) else { return [word] }
        let files = Files.entryNames(in: word).filter {
            !$0.hasPrefix(".") && ($0.hasSuffix(".yaml") || $0.hasSuffix(".yml"))
        }
        guard !files.isEmpty else {
            throw UsageError("the folder \(word) has no scenario", hint: "Add a .yaml file.")
        }
        return files.map { word + (word.hasSuffix("/") ? "" : "/") + $0 }
    }

    /// Loads a standard scenario or a file.
    static func load(_ argument: String) throws(UsageError) -> FailureScenario {
        let isSet = ["standard", "random"].contains(argument)
        let path =
            self.standardNames.contains(argument) ? "\(self.folder)\(argument).yaml" : argument
        guard !Files.isDirectory(path), !isSet else {
            throw UsageError(
                "\(argument) is not a single scenario",
                hint: "Run several with --scenarios \(TextEscaper.quoteForShell(argument))"
            )
        }
        guard Files.exists(path) else {
            let error = ExperimentSyntaxError.unknownName(
                kind: "scenario",
                argument,
                among: self.standardNames,
                heading: "standard scenarios are"
            )
            throw UsageError(
                error.message,
                hint: "Give one of them or the path of a file, or run all: --scenarios standard"
            )
        }
        do throws(TopologyError) {
            try ExperimentFiles.requireFile(path)
            var reader = ExperimentReader(path: path, sources: FilePlanSources())
            return try reader.readScenario(ExperimentFiles.readFile(at: path), argument: argument)
        } catch {
            throw UsageError(experiment: error)
        }
    }
}
