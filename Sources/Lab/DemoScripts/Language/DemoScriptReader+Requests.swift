import CommandKit
import ControlAPI
import DynamoAPI
import Expressions
import JSON
import Topology
import UserText
import YAML

extension DemoScriptReader {
    mutating func readRequest(_ fields: YAMLFields, line: Int) -> DemoScript.Request {
        var request = DemoScript.Request(line: line)
        if fields["in"] == nil, self.script.regions.count > 1 {
            self.reportError(line: line, "name the region; add in: \(self.script.regions[0])")
        }
        if self.script.requests.count == Self.requestsMax {
            self.reportError(line: line, "a demo has at most \(Self.requestsMax) requests")
        }
        request.region = self.readRegion(fields["in"], of: "in") ?? 0
        request.client =
            self.readText(fields["client"], of: "client", max: 30)
            ?? self.script.regions[request.region]
        request.isConsistent =
            self.readChoice(fields["read"], of: "read", among: ["strong", "eventual"]) != 1
        request.hasNamedClient = fields["client"] != nil
        request.isTransaction = fields["transaction"] != nil
        request.token = self.readText(fields["token"], of: "token", max: 30)
        if request.isTransaction, self.script.consistency == .strong {
            self.reportError(line: line, "MRSC tables have no transactions; use single statements")
        }
        let nodes =
            fields["sql"].map { [$0] }
            ?? self.readList(fields["transaction"], of: "transaction", max: 4)
        for node in nodes { self.readStatement(node, into: &request) }
        if fields["call"] != nil { self.readCall(fields, into: &request) }
        for (name, attribute) in self.readPairs(fields["save"], of: "save") {
            self.savedValues[[request.client, name]] = (self.script.requests.count, attribute)
        }
        request.expectation = self.readExpectation(fields)
        return request
    }

    mutating func readExpectation(_ fields: YAMLFields) -> Expectation? {
        guard let node = fields["expect"] ?? fields["until"] else { return nil }
        let repeats = fields["until"] != nil
        if repeats, let other = ["expect", "at"].first(where: { fields[$0] != nil }) {
            self.reportError(line: node.line, "a step cannot have both until and \(other)")
        }
        let result =
            node.text.map(Expectation.parse)
            ?? .values(self.readPairs(node, of: repeats ? "until" : "expect"))
        return Expectation(result: result, repeats: repeats)
    }

    private mutating func findSavedValue(_ name: String, for request: DemoScript.Request, line: Int)
        -> DemoScript.Request.SavedValue?
    {
        if let saved = self.savedValues[[request.client, name]] { return saved }
        self.reportError(
            line: line,
            "this client has not saved \(Self.quoted(name)); "
                + "add save: {NAME: ATTRIBUTE} to an earlier SELECT"
        )
        return nil
    }

    // MARK: Statements

    /// Reads a statement in which `$name` stands for a value that the client has saved.
    mutating func readStatement(_ node: YAMLNode, into request: inout DemoScript.Request) {
        guard
            let text = self.readString(node, of: "a statement", allowed: "PartiQL in double quotes")
        else { return }
        let statement = StatementText(text)
        let names = statement.parameterNames
        let parameters = names.compactMap { self.findSavedValue($0, for: request, line: node.line) }
        do throws(ServiceError) {
            let parsed = try statement.parse()
            request.isRead = request.isRead && parsed.isRead
            // DynamoDB has no strongly consistent read of a global index.
            if case .select(let select) = parsed, select.source.index != nil {
                request.isConsistent = false
            }
            self.requireTable(parsed.table, line: node.line)
        } catch {
            let known = self.script.tables.flatMap { [$0.name] + $0.keys.map(\.name) }
            if let word = statement.findReservedWords(among: known).first {
                let advice = "write it in double quotes, or choose another name"
                self.reportError(
                    line: node.line,
                    "\(Self.quoted(word)) is a reserved word of PartiQL; \(advice)"
                )
            } else if names.isEmpty {
                // The types of saved values are unknown until the statement runs.
                self.reportError(line: node.line, "correct the PartiQL: \(Self.describe(error))")
            }
        }
        request.statements.append((text, parameters))
    }

    private static func describe(_ error: ServiceError) -> String {
        let message = JSONValue(encoded: ResponseEncoder.encode(error)).errorMessage ?? ""
        return TextEscaper.escapeForTerminal(message, max: 300)
    }

    // MARK: Operations

    private mutating func readCall(_ fields: YAMLFields, into request: inout DemoScript.Request) {
        typealias Route = SupervisorAPI.DynamoDBRequest
        let (line, names) = (request.line, Route.itemOperations + Route.tableOperations)
        guard let name = self.readString(fields["call"], of: "call", allowed: "an operation")
        else { return }
        guard names.contains(name) else {
            let all = "; it can call " + names.joined(separator: ", ")
            let hint = self.suggestionSuffix(for: name, among: names, otherwise: all)
            return self.reportError(line: line, "a demo cannot call \(Self.quoted(name))\(hint)")
        }
        var call = DemoScript.Call(operation: name, body: [:])
        if let node = fields["request"], self.readEntries(node, of: "request", under: "") != nil {
            call.body = JSONValue(node)
        }
        call.viaDax = self.readChoice(fields["via"], of: "via", among: ["dax"]) != nil
        if call.viaDax, self.script.cluster["dax"] == nil {
            self.reportError(line: line, "via: dax needs a cache; add dax: {nodes: 1} to the file")
        }
        if !call.isOnItems { self.realParts.append((line, name)) }
        self.readParameters(of: &call, for: request)
        self.addTable(createdBy: call, line: line)
        var tables: [String] = []
        _ = call.body.mappingTableNames {
            tables.append($0)
            return $0
        }
        for table in Set(tables).sorted() { self.requireTable(table, line: line) }
        if call.isOnItems, call.parameters.isEmpty {
            do throws(ServiceError) { _ = try DynamoAPI.Operation(name, call.body) } catch {
                self.reportError(line: line, "correct the request: \(Self.describe(error))")
            }
        }
        let item = (call.body["Item"] ?? call.body["Key"]).map { DiagramEvent.describe($0) }
        call.text = ([name] + tables + [item].compactMap { $0 }).joined(separator: " ")
        request.isRead = ["Get", "Query", "Scan"].contains { name.contains($0) }
        request.isConsistent =
            !["GetItem", "Query", "Scan"].contains(name) || call.body["ConsistentRead"] == true
        request.call = call
    }

    private mutating func readParameters(
        of call: inout DemoScript.Call,
        for request: DemoScript.Request
    ) {
        var strings: [(member: String, text: String)] = []
        _ = call.body.mappingStrings {
            strings.append(($0, $1))
            return .null
        }
        for (member, text) in strings {
            let name = String(text.dropFirst())
            // Other text that begins with a dollar sign, such as a price, stays text.
            if text.first == "$", name.first?.isLetter == true,
                StatementText(text).parameterNames == [name]
            {
                call.parameters[text] = self.findSavedValue(name, for: request, line: request.line)
            } else if member.hasSuffix("Arn") {
                // An ARN could name a table that is not the demo's.
                self.reportError(line: request.line, "\(member) must be a saved value, as in $arn")
            }
        }
    }
}
