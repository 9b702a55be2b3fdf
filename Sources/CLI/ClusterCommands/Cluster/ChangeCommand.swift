import ClusterReports
import CommandKit
import EventLoop
import Glibc
import JSON
import Topology

/// `atoll node add`, `node remove`, `node replace`, `cluster plan`, `apply` and `wait`.
///
/// The supervisor carries a change out; these only ask for it and look on, so ending them ends
/// nothing.
struct ChangeCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    private static let intervalMilliseconds: UInt64 = 100
    /// Between two lines of progress, where they cannot be written over.
    private static let lineInterval: UInt64 = 5_000_000_000

    private var isForPeople: Bool { !self.command.has("--json") }

    func run() throws(ClusterError) -> Int32 {
        let name = self.command.spec.verb
        guard name != "wait" else {
            let change = try self.client.ask("GET", "/v1/change")
            guard change == .null else { return try self.follow(change, of: [:]) }
            self.show("no changes since the cluster started\n", ["change": .null])
            return ExitCode.done
        }
        let page = name == "plan" ? "/v1/plan" : "/v1/change"
        let answer = try self.client.send(
            "POST",
            page,
            try self.body(),
            timeoutMilliseconds: 180_000
        )
        let plan = answer.json
        guard plan["refusals"] != nil else {
            if !self.isForPeople { self.console.print(plan) }
            throw ControlClient.error(plan, answer.status)
        }
        let view = ChangeView(json: plan, style: self.console.style)
        let refusals = plan.list("refusals")
        guard refusals.isEmpty else {
            let isOfFile = name == "plan" || name == "apply"
            self.show(isOfFile ? view.plan + view.refusals : "", plan)
            throw isOfFile
                ? ClusterError(
                    name == "plan" ? "this plan cannot be applied" : "nothing was changed",
                    hint: ""
                )
                : ClusterError(
                    refusals[0]["reason"]?.string ?? "",
                    hint: refusals[0]["wayOut"]?.string ?? ""
                )
        }
        guard name != "plan", let change = plan["change"], change != .null else {
            self.show(view.plan + self.advice(plan), plan)
            return ExitCode.done
        }
        if self.isForPeople { self.console.print(view.plan) }
        return try self.follow(change, of: plan)
    }

    private func show(_ text: String, _ json: JSONValue) {
        self.console.print(json, for: self.command, or: text)
    }

    /// What follows from a plan that was not begun.
    private func advice(_ plan: JSONValue) -> String {
        let underWay = ChangeView(json: plan["change"] ?? .null, style: self.console.style).status
        guard !plan.list("differences").isEmpty else {
            return underWay + "nothing to change: the cluster matches the file\n"
        }
        let file = self.command.positional(0).map { " " + StartCommand.quoted($0) } ?? ""
        let replicas = self.command.has("--without-replicas") ? " --without-replicas" : ""
        return underWay
            + "to apply this to the running cluster: atoll cluster apply\(file)\(replicas)"
            + self.command.choice + "\n"
    }

    private func body() throws(ClusterError) -> JSONValue {
        let command = self.command
        switch command.spec.name {
        case "node add":
            let text = command.value("--count") ?? "1"
            guard let count = Int(text), count > 0 else {
                throw ClusterError(
                    "--count \(text) is not a positive number",
                    hint: "For example: --count 3"
                )
            }
            return [
                "kind": "add", "region": .string(command.positionals[0]), "count": .integer(count),
                "zone": command.value("--zone").map { .string($0) } ?? .null,
            ]
        case "node remove", "node replace":
            return ["kind": .string(command.spec.verb), "node": .string(command.positionals[0])]
        default:
            let (path, bytes) = try self.file()
            return [
                "kind": "file", "path": .string(path),
                "text": .string(String(decoding: bytes, as: UTF8.self)),
                "replicas": .bool(!command.has("--without-replicas")),
            ]
        }
    }

    private func file() throws(ClusterError) -> (path: String, bytes: [UInt8]) {
        let cluster = self.client.cluster
        let path: String
        do throws(TopologyError) {
            let word = self.command.positional(0) ?? cluster.topology
            path = try Topology.load(nameOrPath: word, defaultName: cluster.name).path
        } catch {
            throw ClusterError(
                "this topology cannot be read"
                    + error.faults.map { "\n  \($0.description)" }.joined(),
                hint: "Check a file: atoll topology check FILE"
            )
        }
        do throws(FileError) {
            return (Files.absolute(path), try Files.read(path))
        } catch {
            throw ClusterError(error.description, hint: "")
        }
    }

    // MARK: Looking on

    private func follow(_ change: JSONValue, of plan: JSONValue) throws(ClusterError) -> Int32 {
        let end = try MainLoop.run { loop throws(ClusterError) in
            try await self.end(of: change, loop)
        }
        var json = plan
        json["change"] = end
        self.show(ChangeView(json: end, style: self.console.style).result, json)
        let calledBack = end.texts("calledBack").dropFirst(change.texts("calledBack").count)
        guard calledBack.isEmpty || ["wait", "remove"].contains(self.command.spec.verb) else {
            let names = calledBack.joined(separator: ", ")
            let text = "another command removed \(names) before the join finished"
            throw ClusterError(text, hint: "See: atoll status")
        }
        switch end["state"]?.string {
        case "done": return ExitCode.done
        case "unproved": return ExitCode.undecided
        default: return ExitCode.failed
        }
    }

    @MainLoop private func end(of first: JSONValue, _ loop: EventLoop) async throws(ClusterError)
        -> JSONValue
    {
        let isTerminal = isatty(STDOUT_FILENO) == 1
        let erase = isTerminal ? "\r\u{1B}[K" : ""
        var (change, told, toldAt) = (first, Set<String>(), loop.now)
        defer { if self.isForPeople { self.console.print(erase) } }
        while ["underWay", "proving"].contains(change["state"]?.string) {
            var text = ""
            for obstacle in change.texts("waitsFor") where told.insert(obstacle).inserted {
                text += erase + self.console.style.yellow("  waiting for ") + obstacle + "\n"
            }
            let progress = "  " + ChangeView(json: change, style: self.console.style).progress
            if isTerminal {
                text += erase + progress.prefix((self.console.style.width ?? 80) - 1)
            } else if loop.now - toldAt >= Self.lineInterval, told.insert(progress).inserted {
                text += progress + "\n"
                toldAt = loop.now
            }
            if self.isForPeople { self.console.print(text) }
            await loop.sleep(milliseconds: Self.intervalMilliseconds)
            do throws(ClusterError) {
                change = try self.client.ask("GET", "/v1/change?id=\(first["id"]?.int ?? 0)")
            } catch {
                let hint =
                    "The change resumes when the cluster is running again; to follow it: atoll "
                    + "cluster wait"
                throw ClusterError(error.message, hint: hint + self.command.choice)
            }
        }
        return change
    }
}
