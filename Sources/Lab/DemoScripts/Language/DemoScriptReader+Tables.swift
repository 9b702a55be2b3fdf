import JSON
import Topology
import YAML

extension DemoScriptReader {
    private static let tableKeys: [String] = [
        "name", "key", "sort", "index", "stream", "consistency",
    ]

    mutating func readTable(_ node: YAMLNode) {
        let form = "write a table as {name: orders, key: id}, with an optional sort: day"
        guard node.text == nil else {
            return self.reportError(line: node.line, "a demo reads no table file; \(form)")
        }
        guard let fields = self.readFields(node, of: "a table", known: Self.tableKeys)
        else { return }
        let taken = (self.script.tables + [.forLoad]).map(\.name)
        let name = self.parseScalar(
            fields["name"],
            of: "name",
            allowed: "a new name of 3 to 60 letters, digits, - and _"
        ) {
            Self.isName($0, signs: "-_") && !taken.contains($0) ? $0 : nil
        }
        let keys = ["key", "sort"].compactMap { self.readKey(fields[$0], of: $0) }
        if fields["name"] == nil || fields["key"] == nil
            || Set(keys.map(\.name)).count < keys.count
        {
            self.reportError(line: node.line, form)
        }
        var table = DemoScript.Table(name: name ?? "", keys: keys)
        table.indexKey = self.readKey(fields["index"], of: "index")
        table.hasStream = self.readBoolean(fields, key: "stream")
        table.isStrong = self.readConsistency(fields["consistency"]) == .strong
        if fields["consistency"] != nil { self.checkOwnConsistency(of: table, line: node.line) }
        self.script.tables.append(table)
    }

    private mutating func checkOwnConsistency(of table: DemoScript.Table, line: Int) {
        if !self.script.cluster.hasReplication {
            self.reportError(line: line, "a table's own consistency needs the key replication")
        }
        if table.isStrong, self.script.regions.count != 3 {
            self.reportError(line: line, Self.threeRegionsRule)
        }
        if !table.isStrong, self.script.consistency == .strong {
            self.reportError(line: line, "the file's consistency: strong applies to every table")
        }
    }

    /// Reads `id` or `id:N`, as an experiment does.
    private mutating func readKey(_ node: YAMLNode?, of field: String)
        -> (name: String, type: String)?
    {
        guard let text = self.readText(node, of: field, max: 60) else { return nil }
        let hasType = text.count > 2 && [":S", ":N"].contains(text.suffix(2))
        if !hasType, text.contains(":") {
            let advice = "write the \(field) as id for a string, or as id:N for a number"
            self.reportError(line: node?.line, advice)
        }
        return hasType ? (String(text.dropLast(2)), String(text.suffix(1))) : (text, "S")
    }

    /// Reads the name of a table of the demo; the default is the first.
    mutating func readTableName(_ node: YAMLNode?) -> String {
        let names = self.script.tables.map(\.name)
        if names.isEmpty { self.reportError(line: node?.line, "the demo has no table yet") }
        return names.dropFirst(self.readChoice(node, of: "table", among: names) ?? 0).first ?? ""
    }

    mutating func addLoadTable() {
        guard !self.script.tables.contains(where: { $0.origin == .load }) else { return }
        self.script.tables.append(.forLoad)
    }

    /// Reports a table that is not the demo's own, which a demo must never reach.
    mutating func requireTable(_ name: String, line: Int) {
        guard !self.script.shownTables.contains(where: { $0.name == name }) else { return }
        self.reportError(line: line, "unknown table \(Self.quoted(name)); add it to tables")
    }

    /// Adds the table that an operation creates, so that later steps can use it.
    mutating func addTable(createdBy call: DemoScript.Call, line: Int) {
        let own = call.operation == "CreateTable" ? call.body["TableName"] : nil
        guard let name = (own ?? call.body["TargetTableName"])?.string,
            !self.script.tables.contains(where: { $0.name == name })
        else { return }
        if !Self.isName(name, signs: "-_") || self.script.shownTables.count == Self.tablesMax {
            let rule =
                "up to \(Self.tablesMax) tables, with names of 3 to 60 letters, digits, - and _"
            self.reportError(line: line, "a demo has \(rule)")
        }
        let types = call.body.arrayMember("AttributeDefinitions")
        let keys = call.body.arrayMember("KeySchema").map { key in
            let definition = types.first { $0["AttributeName"] == key["AttributeName"] }
            return (key["AttributeName"]?.string ?? "", definition?["AttributeType"]?.string ?? "S")
        }
        var table = DemoScript.Table(name: name, keys: keys, origin: .step)
        if own == nil {
            // A backup's ARN is a saved value, whose request named the table.
            let origin = call.parameters.values.compactMap { self.script.requests[$0.request].call }
            let source = call.body["SourceTableName"] ?? origin.first?.body["TableName"]
            table.keys = self.script.tables.first { $0.name == source?.string }?.keys ?? []
        }
        self.script.tables.append(table)
    }
}
