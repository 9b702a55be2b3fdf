import CommandKit
import JSON
import Topology

/// `atoll policy explain`: the gateway judges, with the keys and the tables that it knows.
struct ExplainCommand {
    let house: House
    let command: ParsedCommand
    let console: Console

    func run() throws(ClusterError) -> Int32 {
        let told = try self.house.ask(try self.question())
        if self.command.has("--json") {
            self.console.print(told)
        } else {
            self.console.print(self.text(told))
        }
        if self.house.settings?.policies == .ignored {
            self.console.error(
                "this cluster enforces no policies",
                hint: House.hint("policies: enforced")
            )
        }
        return told["allowed"]?.bool == true ? ExitCode.done : ExitCode.failed
    }

    private func question() throws(ClusterError) -> JSONValue {
        var question: JSONValue = ["ask": "explain"]
        let (operation, name) = (self.command.positional(0), self.command.value("--as"))
        guard operation != nil || name != nil else { return question }
        guard let operation, let name else {
            throw ClusterError(
                "simulating a request requires an operation and --as",
                hint:
                    #"For example: atoll policy explain Scan '{"TableName": "orders"}' --as alice"#
            )
        }
        question["as"] = .string(name)
        question["operation"] = .string(operation)
        question["region"] = self.command.value("--region").map { .string($0) }
        guard let request = self.command.positional(1) else { return question }
        guard request.hasPrefix("{") else {
            question["request"] = try JSONValue(file: request, bytesMax: 8 << 20)
            return question
        }
        guard let json = try? JSONValue(parsing: Array(request.utf8)) else {
            throw ClusterError(
                "the request is not JSON",
                hint: "Use the request format of the DynamoDB API."
            )
        }
        question["request"] = json
        return question
    }

    private func text(_ told: JSONValue) -> String {
        let style = self.console.style
        let verdict = told["allowed"]?.bool == true ? style.green("allowed") : style.red("denied")
        var lines = [
            "\(verdict): \(told.line("operation")) in \(told.line("region")) by "
                + told.line("principal")
        ]
        let needs = told.list("needs")
        // Of a transaction's hundred members those matter that are refused.
        let refused = needs.filter { $0["allowed"]?.bool != true }
        let shown = refused.isEmpty ? needs : refused
        for need in shown.prefix(Self.needsMax) { lines += [""] + self.lines(of: need) }
        if shown.count > Self.needsMax {
            lines += ["", "and \(shown.count - Self.needsMax) more; all: --json"]
        }
        if refused.isEmpty, told["refusal"]?.string != nil {
            lines += ["", "but: " + told.line("refusal")]
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static let needsMax = 8

    private func lines(of need: JSONValue) -> [String] {
        let style = self.console.style
        var lines = ["  \(style.bold(need.line("action"))) on \(need.line("resource"))"]
        for key in need["keys"]?.members ?? [] {
            let values = (key.value.array ?? []).compactMap(\.string).joined(separator: ", ")
            lines.append(
                style.dim("    \(key.name) = \(CellText.fitted(CellText.line(values), to: 200))")
            )
        }
        let isAllowed = need["allowed"]?.bool == true
        if let statement = need["decidedBy"], statement != .null {
            lines.append(
                "    \(isAllowed ? style.green("allowed") : style.red("denied")) by "
                    + Self.name(statement)
            )
        } else if need["overBudget"]?.bool == true {
            lines.append(
                "    \(style.red("not allowed")): the policies exceed the evaluation limit"
            )
        } else if isAllowed {
            lines.append("    \(style.green("allowed")): the root user needs no policy")
        } else {
            lines.append(
                "    \(style.red("not allowed")) by any \(need.line("nothingAllowsIn")) policy"
            )
        }
        return lines
            + need.list("statements").map { statement in
                let mark = statement["applies"]?.bool == true ? "applies" : "does not apply"
                return
                    "      \(statement.line("effect")) \(Self.name(statement)) \(mark): "
                    + statement.line("reason")
            }
    }

    /// `identity policy own-items, Statement[0] (OwnItems)`.
    private static func name(_ statement: JSONValue) -> String {
        let type = statement.line("type")
        let policy = ["resource", "boundary"].contains(type) ? "" : " " + statement.line("policy")
        let sid = statement["sid"]?.string == nil ? "" : " (\(statement.line("sid")))"
        return "\(type) policy\(policy), Statement[\(statement["statement"]?.int ?? 0)]\(sid)"
    }
}

extension JSONValue {
    /// A member's text, with nothing in it that moves a cursor.
    fileprivate func line(_ name: String) -> String { CellText.line(self[name]?.string ?? "") }
}
