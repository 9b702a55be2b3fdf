import CommandKit
import ControlAPI
import JSON
import Primitives
import UserText

/// A DynamoDB request as it is sent.
typealias EncodedRequest = (operation: String, body: JSONValue)

enum RequestSender {
    /// The player itself, whose requests no fault hits.
    case player
    case client
    case clientOfCache
}

/// A cluster on which a demo file runs; regions are indexes into the file's list.
@MainLoop protocol ScriptBackend: ClusterObserver {
    /// A monotonic time.
    var now: Nanoseconds { get }
    /// Throws if the demo has been ended meanwhile.
    func sleep(for span: Nanoseconds) async throws(ClusterError)

    func send(_ request: EncodedRequest, in region: Int, as sender: RequestSender)
        async throws(ClusterError) -> SupervisorAPI.DynamoDBResponse
    /// Returns a table's items in a region, or nil if the region does not respond.
    func readItems(of table: String, in region: Int, isConsistent: Bool)
        async throws(ClusterError) -> [JSONValue]?

    /// Lists the changes of the declared tables that wait in a region.
    func pendingChanges(from region: Int) async throws(ClusterError) -> [PendingChange]
    func deliver(_ ids: [String], from region: Int) async throws(ClusterError)
    func pauseReplication(of tables: [String]) async throws(ClusterError)

    /// Returns the fault's words, with the node that `leader` stood for.
    func inject(_ fault: DemoScript.Fault) async throws(ClusterError) -> String
    func healFaults() async throws(ClusterError)
    /// Returns the command that does the same.
    func operate(_ operation: DemoScript.Operation) async throws(ClusterError) -> String
    func setLoad(_ load: SupervisorAPI.LoadGeneratorRequest?) async throws(ClusterError)
}

extension ScriptBackend {
    /// The longest wait for anything, which covers an election on a busy machine many times.
    static var timeout: Nanoseconds { .seconds(90) }

    /// Polls a condition, and returns whether it came to hold.
    func poll(until holds: () async throws(ClusterError) -> Bool) async throws(ClusterError) -> Bool
    {
        let deadline = self.now + Self.timeout
        while !(try await holds()) {
            guard self.now < deadline else { return false }
            try await self.sleep(for: .milliseconds(20))
        }
        return true
    }

    func wait(for event: String, until holds: () async throws(ClusterError) -> Bool)
        async throws(ClusterError)
    {
        guard try await self.poll(until: holds) else {
            throw ClusterError(
                "timed out waiting for \(event)",
                hint: "A fault may prevent it, or this machine may be busy."
            )
        }
    }

    /// Returns the items of some tables, or nil if a read fails.
    func readItems(
        of tables: [DemoScript.Table],
        in region: Int,
        isConsistent: Bool = true,
        _ values: ValueTable
    ) async throws(ClusterError) -> Items? {
        var items = Items()
        for name in tables.map(\.name) {
            guard
                let found = try await self.readItems(
                    of: name,
                    in: region,
                    isConsistent: isConsistent
                )
            else { return nil }
            for item in found { items[values.internKey(of: item, in: name)] = values.intern(item) }
        }
        return items
    }

    /// Reads a table with one Scan.
    ///
    /// A table that the region lacks has no items there.
    func scan(_ table: String, in region: Int, isConsistent: Bool = true)
        async throws(ClusterError) -> [JSONValue]?
    {
        let body: JSONValue = ["TableName": .string(table), "ConsistentRead": .bool(isConsistent)]
        let response = try await self.send(("Scan", body), in: region, as: .player)
        guard response.body["LastEvaluatedKey"] == nil else {
            throw ClusterError("the table \(table) exceeds 1 MB", hint: "Use smaller items.")
        }
        return response.error == "ResourceNotFoundException" ? [] : response.body["Items"]?.array
    }
}

extension DemoScript.Request {
    var sender: RequestSender {
        guard let call = self.call else { return .client }
        // Atoll's own requests can restore a table up to the present.
        return call.viaDax ? .clientOfCache : call.isOnItems ? .client : .player
    }

    /// Encodes the statements, given the saved values of each.
    func encode(_ parameters: [[JSONValue]]) -> EncodedRequest {
        var bodies = zip(self.statements, parameters).map { statement, values in
            var body: JSONValue = ["Statement": .string(StatementText(statement.text).statement)]
            if !values.isEmpty { body["Parameters"] = .array(values) }
            return body
        }
        guard !self.isTransaction else {
            var body: JSONValue = ["TransactStatements": .array(bodies)]
            body["ClientRequestToken"] = self.token.map(JSONValue.string)
            return ("ExecuteTransaction", body)
        }
        bodies[0]["ConsistentRead"] = .bool(self.isConsistent)
        return ("ExecuteStatement", bodies[0])
    }

    /// Encodes the request with the values that earlier requests have returned.
    func encode(with values: ValueTable, results: [Int?]) -> EncodedRequest {
        guard let call = self.call else {
            return self.encode(values.parameters(of: self, results: results))
        }
        let body = call.body.mappingStrings { _, text in
            call.parameters[text].map { values.lookUp($0, in: results) } ?? .string(text)
        }
        return (call.operation, body)
    }
}

extension SupervisorAPI.DynamoDBResponse {
    /// Whether DynamoDB rejected the request itself, rather than its condition.
    var isInvalid: Bool {
        ["ValidationException", "ResourceNotFoundException"].contains(self.error)
            || self.body.arrayMember("CancellationReasons").contains {
                $0["Code"] == "ValidationError"
            }
    }

    var message: String {
        let reasons = self.body.arrayMember("CancellationReasons").compactMap(\.errorMessage)
        return TextEscaper.escapeForTerminal(
            reasons.first ?? self.body.errorMessage ?? "",
            max: 300
        )
    }
}

extension DemoScript {
    func makeError(for response: SupervisorAPI.DynamoDBResponse, of request: Request)
        -> ClusterError
    {
        ClusterError(
            "\(self.locate(request.line)): \(response.error ?? ""): \(response.message)",
            hint: request.call != nil
                ? "Correct the request."
                : "Correct the statement. A key is a string, unless its table has key: id:N."
        )
    }
}
