public import CommandKit
public import JSON
import Supervisor
import Topology

/// `atoll fault …`: turns a command line into a request for the control API.
public enum FaultCommand {
    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        var request = try self.request(command)
        // Programs that use the former name expect it in the response.
        if command.alias == "fault pause" { request["kind"] = "pause" }
        if command.spec.verb == "endpoint",
            !["--shape", "--refuse", "--blackhole"].contains(where: command.has),
            command.has("--error") || command.has("--latency")
        {
            let shape = command.has("--error") ? "errors" : "slow"
            console.error("omitting --shape is deprecated; use --shape \(shape)")
        }
        let client = try ControlClient(for: command)
        let answer = try client.send("POST", "/v1/faults", request, timeoutMilliseconds: 120_000)
        let view = FaultView(console.style, choice: command.choice)
        guard answer.status == 200 else {
            if command.has("--json") { console.print(answer.json) }
            if !command.has("--json"), answer.json["measurements"]?.array?.isEmpty == false {
                console.print(view.measurements(answer.json))
            }
            throw ControlClient.error(answer.json, answer.status)
        }
        let isForPeople = !command.has("--json")
        if isForPeople { console.print(view.injected(answer.json)) }
        var json = answer.json
        // What was killed stays down until it heals.
        if json["wipes"]?.bool == true, json["kind"]?.string == RestartFault.kind {
            let refill = RefillView(client: client, console: console, isShown: isForPeople)
            json["refill"] = try refill.follow(json)
        }
        if !isForPeople { console.print(json) }
        return self.exitCode(json)
    }

    /// Who lost with force what nobody can refill got what he asked for.
    public static func exitCode(_ fault: JSONValue) -> Int32 {
        let isRefilled = fault["refill"]?["whole"]?.bool ?? true
        return isRefilled || DiskWipe.hasLost(fault) ? ExitCode.done : ExitCode.failed
    }

    /// The body of `POST /v1/faults`.
    public static func request(_ command: ParsedCommand) throws(ClusterError) -> JSONValue {
        let kind = command.spec.verb
        var json: JSONValue = ["kind": .string(kind)]
        let isOfRegion = ["endpoint", "region-down", "empty-dns"].contains(kind)
        let hasRegion = isOfRegion || kind == DenyReplicationFault.kind
        let names = hasRegion ? ["region"] : self.isPair(kind) ? ["a", "b"] : ["target"]
        for (name, word) in zip(names, command.positionals) { json[name] = .string(word) }
        for (option, value) in command.options {
            switch option {
            case "--one-way": json["oneWay"] = true
            case "--wipe", "--force": json[String(option.dropFirst(2))] = true
            case "--refuse", "--blackhole":
                guard !command.has("--shape") else {
                    throw ClusterError(
                        "\(option) conflicts with --shape",
                        hint: "Use only --shape."
                    )
                }
                json[String(option.dropFirst(2))] = true
            case "--shape", "--error": json[String(option.dropFirst(2))] = .string(value)
            case "--in-flight": json["inFlight"] = .string(value)
            case "--table" where isOfRegion: json["table"] = .string(value)
            case "--table": json["tables"] = .array(json.list("tables") + [.string(value)])
            case "--operations":
                json["operations"] = .array(value.split(separator: ",").map { .string(String($0)) })
            case "--share":
                let share = try OptionValue.read(option, value, .ratio, Quantity.partsPerMillion)
                json["sharePpm"] = .integer(share)
            case "--for", "--every":
                let milliseconds = max(1, try OptionValue.duration(option, value) / 1_000_000)
                json[option.dropFirst(2) + "Ms"] = .integer(milliseconds)
            case "--count":
                guard let count = UInt64(value), count > 0 else {
                    throw ClusterError(
                        "--count \(value) is not a positive whole number",
                        hint: "For example: --every 5s --count 3"
                    )
                }
                json["count"] = .integer(count)
            case "--latency":
                json["latencyUs"] = .integer(try OptionValue.duration(option, value) / 1_000)
            case "--jitter":
                json["jitterUs"] = .integer(try OptionValue.duration(option, value) / 1_000)
            case "--loss":
                let loss = try OptionValue.read(option, value, .ratio, Quantity.partsPerMillion)
                json["lossPpm"] = .integer(loss)
            case "--bandwidth":
                let rate = try OptionValue.read(option, value, .bandwidth, Quantity.bandwidth)
                json["bandwidth"] = .integer(rate)
            case "--offset":
                json["offsetNs"] = .integer(
                    try OptionValue.read(option, value, .signedDuration, Quantity.signedDuration)
                )
            case "--drift":
                let drift = try OptionValue.read(option, value, .drift, Quantity.drift)
                json["driftPpm"] = .integer(drift)
            default: break
            }
        }
        return json
    }

    private static func isPair(_ kind: String) -> Bool {
        ["partition", "slow", "pause-replication"].contains(kind)
    }
}
