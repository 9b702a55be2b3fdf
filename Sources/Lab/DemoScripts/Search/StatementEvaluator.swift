import CommandKit
import ControlAPI
import JSON

/// Asks the database core what a request does to a region's items, and remembers the answer.
@MainLoop final class StatementEvaluator {
    struct Effect {
        var result: Int
        var writes: [(key: Int, item: Int?)]

        func apply(to items: Items) -> Items {
            self.writes.reduce(into: items) { $0[$1.key] = $1.item }
        }
    }

    private struct Question: Hashable {
        var request: Int
        var parameters: [Int]
        var items: Items
    }

    let values: ValueTable
    let initialItems: Items
    private let script: DemoScript
    private let backend: SimulatedBackend
    private var items: Items
    private var effects: [Question: Effect] = [:]
    private var validRequests: Set<Int> = []
    private var rejections: [Int: SupervisorAPI.DynamoDBResponse] = [:]

    /// Whether the search must stop; judging the outcomes that it has found can use as much again.
    var isFull: Bool { self.effects.count > 10_000 || self.values.byteCount > 16 << 20 }
    var isExhausted: Bool { self.effects.count > 20_000 || self.values.byteCount > 32 << 20 }

    init(_ script: DemoScript) async throws(ClusterError) {
        // The changes for a second region show exactly which items a request wrote.
        var script = script
        script.regions = ["us-east-1", "eu-west-1"]
        script.consistency = .eventual
        let (backend, values) = (
            SimulatedBackend(forSearchOf: script), ValueTable(script.tables)
        )
        try await backend.prepare(script)
        let items = try await backend.readItems(of: script.tables, in: 0, values) ?? [:]
        self.script = script
        self.backend = backend
        self.values = values
        self.items = items
        self.initialItems = items
    }

    func evaluate(_ index: Int, on items: Items, results: [Int?]) async throws(ClusterError)
        -> Effect
    {
        let request = self.script.requests[index]
        let parameters = self.values.parameters(of: request, results: results)
        let question = Question(
            request: index,
            parameters: parameters.joined().map(self.values.intern),
            items: items
        )
        if let effect = self.effects[question] { return effect }
        try self.restore(items)
        let response = try self.backend.send(request.encode(parameters), in: 0, as: .client)
        if response.isInvalid {
            self.rejections[index] = response
        } else {
            self.validRequests.insert(index)
        }
        let effect = Effect(
            result: self.values.internResult(response),
            writes: try self.takeWrites()
        )
        self.effects[question] = effect
        return effect
    }

    /// Throws if a request was invalid in every order, because the search then proves nothing.
    func checkRequests() throws(ClusterError) {
        for (index, request) in self.script.requests.enumerated()
        where !self.validRequests.contains(index) {
            if let response = self.rejections[index] {
                throw self.script.makeError(for: response, of: request)
            }
        }
    }

    private func restore(_ items: Items) throws(ClusterError) {
        for key in Set(items.keys).union(self.items.keys).sorted()
        where items[key] != self.items[key] {
            var body = self.values[key]
            if let item = items[key] {
                body = ["TableName": body["TableName"] ?? .null, "Item": self.values[item]]
            }
            let operation = items[key] == nil ? "DeleteItem" : "PutItem"
            _ = try self.backend.send((operation, body), in: 0, as: .player)
        }
        _ = try self.takeWrites()
        precondition(self.items == items, "the core has the requested items")
    }

    private func takeWrites() throws(ClusterError) -> [(key: Int, item: Int?)] {
        let changes = try self.backend.pendingChanges(from: 0)
        if !changes.isEmpty { try self.backend.deliver(changes.map(\.id), from: 0) }
        return changes.map { change in
            let key = self.values.internKey(of: change.key, in: change.table)
            self.items[key] = change.item == .null ? nil : self.values.intern(change.item)
            return (key, self.items[key])
        }
    }
}
