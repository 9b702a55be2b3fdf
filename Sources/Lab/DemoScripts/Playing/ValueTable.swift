import CommandKit
import ControlAPI
import JSON

/// The number of each item by the number of its key.
typealias Items = [Int: Int]

/// Numbers keys, items and results, so that states are small and quick to compare.
final class ValueTable {
    let tables: [DemoScript.Table]
    private(set) var values: [JSONValue] = []
    private var numbers: [[UInt8]: Int] = [:]
    private(set) var byteCount = 0

    init(_ tables: [DemoScript.Table]) { self.tables = tables }

    subscript(number: Int) -> JSONValue { self.values[number] }

    func intern(_ value: JSONValue) -> Int {
        let bytes = value.serialized()
        if let number = self.numbers[bytes] { return number }
        self.numbers[bytes] = self.values.count
        self.values.append(value)
        self.byteCount += bytes.count
        return self.values.count - 1
    }

    /// Stores `{TableName, Key}`.
    func internKey(of item: JSONValue, in table: String) -> Int {
        let names = self.tables.first { $0.name == table }?.keys.map(\.name) ?? []
        let key = JSONValue.object(names.map { .init($0, item[$0] ?? .null) })
        return self.intern(["TableName": .string(table), "Key": key])
    }

    /// Stores `{error}` or `{items}`, and with `keepsBody` the whole response too.
    func internResult(_ response: SupervisorAPI.DynamoDBResponse, keepsBody: Bool = false) -> Int {
        if let error = response.error { return self.intern(["error": .string(error)]) }
        let body = response.body
        // BatchGetItem has a list for each table, and a transaction has one list.
        let batches = (body["Responses"]?.members ?? []).flatMap { $0.value.array ?? [] }
        let items =
            body.arrayMember("Items") + [body["Item"], body["Attributes"]].compactMap { $0 }
            + batches + body.arrayMember("Responses").map { $0["Item"] ?? .null }
        var result: JSONValue = ["items": .array(items.allSatisfy { $0 == .null } ? [] : items)]
        if keepsBody { result["body"] = body }
        return self.intern(result)
    }

    func isError(_ result: Int) -> Bool { self[result]["error"] != nil }

    /// Returns the saved values of each statement; a value that was not found is NULL.
    func parameters(of request: DemoScript.Request, results: [Int?]) -> [[JSONValue]] {
        request.statements.map { $0.parameters.map { self.lookUp($0, in: results) } }
    }

    func lookUp(_ saved: DemoScript.Request.SavedValue, in results: [Int?]) -> JSONValue {
        let result = results[saved.request].map { self[$0] }
        let path = saved.attribute.split(separator: ".").map(String.init)
        let inResponse = path.reduce(result?["body"]) { $0?[$1] }
        return result?.arrayMember("items").first?[saved.attribute] ?? inResponse ?? ["NULL": true]
    }

    // MARK: Text

    /// Returns the key's values with slashes, after the table's name if there are several tables.
    func describe(key: Int) -> String {
        let parts = (self[key]["Key"]?.members ?? []).map { $0.value["S"] ?? $0.value["N"] }
        return ((self.tables.count > 1 ? [self[key]["TableName"]] : []) + parts)
            .compactMap { $0?.string }.joined(separator: "/")
    }

    func describe(item: Int?, key: Int) -> String {
        DiagramEvent.describe(
            item.map { self[$0] } ?? .null,
            named: self.describe(key: key),
            key: self[key]["Key"]
        )
    }

    func describe(_ items: Items) -> [String] {
        items.map { self.describe(item: $0.value, key: $0.key) }.sorted()
    }

    func describe(result: Int, isRead: Bool) -> String {
        if let error = self[result]["error"]?.string { return error }
        let items = self[result].arrayMember("items")
        guard !items.isEmpty else { return isRead ? "nothing" : "ok" }
        return items.map { $0.members?.isEmpty ?? true ? "nothing" : DiagramEvent.describe($0) }
            .joined(separator: ", ")
    }
}
