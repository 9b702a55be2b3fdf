import ClusterCommands
import CommandKit
import ControlAPI
import Foundation
import JSON
import LabKit
import Testing

private let parser = ArgumentParser(commands: CommandCatalog.all)

/// The words of a line as a shell cuts them, where double quotes are all that it knows.
private func words(of line: String) -> [String] {
    line.split(separator: "\"", omittingEmptySubsequences: false).enumerated()
        .flatMap { (index, part) in
            index % 2 == 1 ? [String(part)] : part.split(separator: " ").map(String.init)
        }
}

private func parsed(_ line: String) throws -> ParsedCommand {
    let request = try parser.parse(words(of: line))
    guard case .run(let command) = request else {
        throw UsageError("help instead of a command", hint: "")
    }
    return command
}

private func rejection(_ line: String) -> UsageError? {
    do throws(UsageError) {
        _ = try parser.parse(line.split(separator: " ").map(String.init))
        return nil
    } catch {
        return error
    }
}

@Suite("Command lines are understood or refused with the way on") struct ArgumentParserTests {
    @Test("positionals and options mix in any order, values follow a blank or an equals sign")
    func forms() throws {
        for line in [
            "fault slow us-east-1 eu-west-1 --latency 200ms --one-way",
            "fault slow --latency=200ms us-east-1 --one-way eu-west-1",
        ] {
            let command = try parsed(line)
            #expect(command.spec.name == "fault slow")
            #expect(command.positionals == ["us-east-1", "eu-west-1"])
            #expect(command.optionValue("--latency") == "200ms")
            #expect(command.hasOption("--one-way") && !command.hasOption("--loss"))
        }
    }

    @Test("a value may begin with a minus sign, and the last of two wins")
    func signedValue() throws {
        let command = try parsed("fault clock eu-west-1 --offset 1s --offset -500ms")
        #expect(command.optionValue("--offset") == "-500ms")
    }

    @Test("two dashes end the options")
    func endOfOptions() throws {
        #expect(try parsed("diff -- --odd-name").positionals == ["--odd-name"])
    }

    @Test(
        "an unknown word is rejected with the closest known word",
        arguments: [
            ("statsu", "status"), ("stop", "\"down\""), ("kill a", "\"fault kill\""),
            ("faults kill x", "Usage: atoll faults"),
            ("fault kil x", "fault kill"),
            ("lag --wndow 3s", "--window"), ("fault", "atoll fault --help"),
            ("topology chekc x", "topology check"), ("up --detahc", "--detach"),
            ("trigger list", "\"atoll triggers\" shows"),
        ]
    )
    func suggestions(line: String, hint: String) throws {
        let error = try #require(rejection(line))
        #expect((error.message + error.hint).contains(hint))
    }

    @Test(
        "a task that is not a command gets the command that does it",
        arguments: [
            ("log", "\"logs\""), ("clusters", "\"cluster list\""),
            ("dashboard", "http://127.0.0.1:8090"), ("failover a", "atoll run -- PROGRAM"),
            ("failover", "atoll fault region-down REGION"),
            ("partition a b --for 5s", "atoll fault partition a b --for 5s\n"),
            ("partition", "atoll fault partition A B\n"),
            ("partition splt t", "\"partition split\""),
            ("pause a", "\"fault pause-replication\""),
        ]
    )
    func tasks(line: String, hint: String) throws {
        #expect(try #require(rejection(line)).hint.contains(hint))
    }

    @Test("every fault that is typed as a command gets its full name")
    func faultsAsCommands() throws {
        for spec in CommandCatalog.all where spec.path[0] == "fault" {
            #expect(try #require(rejection(spec.verb + " a b")).hint.contains(spec.name))
        }
    }

    @Test(
        "missing and superfluous words are refused",
        arguments: [
            "fault kill", "fault partition a", "down now", "up a b", "lag --window",
            "lag --json=yes",
            "lag --window --json",
        ]
    )
    func counts(line: String) { #expect(rejection(line) != nil) }

    @Test(
        "help is asked for in three ways",
        arguments: [
            ("", [] as [String]), ("--help", []),
            ("fault kill --help", ["fault", "kill"]), ("fault --help", ["fault"]),
            ("up -h", ["up"]),
        ]
    )
    func help(line: String, path: [String]) throws {
        let request = try parser.parse(line.split(separator: " ").map(String.init))
        guard case .help(let asked) = request else {
            Issue.record("no help for \(line)")
            return
        }
        #expect(asked == path)
    }

    @Test("every command has a path of its own, help, and examples that parse to itself")
    func catalog() throws {
        #expect(Set(CommandCatalog.all.map(\.name)).count == CommandCatalog.all.count)
        let help = HelpText(commands: CommandCatalog.all, style: .plain)
        for spec in CommandCatalog.all {
            #expect(!spec.examples.isEmpty, "\(spec.name)")
            #expect(try help.render(for: spec.path).contains(spec.usage))
            for example in spec.examples {
                #expect(
                    try parsed(String(example.line.dropFirst("atoll ".count))).spec.name
                        == spec.name
                )
            }
        }
    }

    @Test("internal options are parsed, but hidden from help and suggestions")
    func internalOptions() throws {
        let help = HelpText(commands: CommandCatalog.all, style: .plain)
        let text = try help.render(for: ["up"], isFull: true)
        #expect(text.contains("--detach ") && !text.contains("--detached"))
        #expect(try parsed("up --detached").hasOption("--detached"))
        #expect(rejection("up --detachd")?.hint.contains("\"--detach\"") == true)
    }

    @Test(
        "shell completion offers the words that may come next",
        arguments: [
            ("fau", "fault faults"), ("fault k", "kill"), ("help fault k", "kill"),
            ("fault kill ", "TARGET"), ("fault kill --for ", "DURATION"), ("fault kill a ", ""),
            ("fault slow --one-way --for 1s a ", "B"),
            ("fault clock a --offset -1s --d", "--drift"),
            ("up --det", "--detach"), ("'fault' \"k", "kill"),
            ("dax --region=R", "--region=REGION"), ("dax --region =", "REGION"),
            ("up --time = x9 ", "TOPOLOGY"), ("dax ", "flush"), ("nonsense ", ""), ("diff -- ", ""),
        ]
    )
    func completion(line: String, offered: String) {
        let completion = ShellCompletion(commands: CommandCatalog.all) { name, _ in [name] }
        let words = line.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        #expect(completion.candidates(for: words).map(\.word).joined(separator: " ") == offered)
    }

    @Test("suggested commands include the selected --cluster")
    func choice() throws {
        #expect(try parsed("faults").clusterOption.isEmpty)
        let view = FaultView(
            .plain,
            clusterOption: try parsed("faults --cluster mine").clusterOption
        )
        #expect(
            view.renderInjectedFault(.init { $0.id = "f1" }).hasSuffix(
                "heal it: atoll heal f1 --cluster mine\n"
            )
        )
    }

    @Test("every kind of fault has a command, and the other way round")
    func faultsMatchCommands() {
        let commands = CommandCatalog.all.filter { $0.path[0] == "fault" }.map { $0.path[1] }
        #expect(Set(commands) == Set(FaultSpec.Kind.names + ["random"]))
    }
}

@Suite("Command lines of faults become requests") struct FaultCommandTests {
    private static func body(_ line: String) throws -> JSONValue {
        JSONValue(encoding: try FaultLineParser.makeRequest(from: try parsed(line)))
    }

    @Test("quantities are sent in the units of the control API")
    func slow() throws {
        let line =
            "fault slow us-east-1 rest --latency 1.5ms --jitter 2ms --loss 2% "
            + "--bandwidth 8Mbit --for 30s --one-way"
        let json = try Self.body(line)
        #expect(
            json == [
                "kind": "slow", "a": "us-east-1", "b": "rest", "oneWay": true, "latencyUs": 1500,
                "jitterUs": 2000, "lossPpm": 20_000, "bandwidth": 1_000_000, "forMs": 30_000,
            ]
        )
    }

    @Test("targets are named as the kind of fault names them")
    func targets() throws {
        #expect(
            try Self.body("fault clock n --offset -2s --drift 40ppm") == [
                "kind": "clock", "target": "n", "offsetNs": -2_000_000_000, "driftPpm": 40,
            ]
        )
        #expect(
            try Self.body("fault endpoint r --shape errors --error 503") == [
                "kind": "endpoint", "region": "r", "shape": "errors", "error": "503",
            ]
        )
        #expect(
            try Self.body("fault region-down r --for 1s") == [
                "kind": "region-down", "region": "r", "forMs": 1_000,
            ]
        )
        #expect(
            try Self.body("fault pause-replication a") == [
                "kind": "pause-replication", "a": "a",
            ]
        )
        #expect(
            try Self.body("fault restart n --wipe") == [
                "kind": "restart", "target": "n", "wipe": true,
            ]
        )
        #expect(
            try Self.body("fault kill n --wipe --force") == [
                "kind": "kill", "target": "n", "wipe": true, "force": true,
            ]
        )
    }

    @Test("a number without unit is refused with what may be written")
    func units() throws {
        let command = try parsed("fault slow a b --latency 3")
        let error = #expect(throws: ClusterError.self) {
            try FaultLineParser.makeRequest(from: command)
        }
        #expect(error?.hint.contains("70ms") == true)
    }
}
