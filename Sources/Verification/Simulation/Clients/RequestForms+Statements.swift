import DataModel
import DynamoAPI
import History

/// The same requests in PartiQL, where an INSERT never replaces and an UPDATE never makes an item.
extension RequestForms {
    /// A text with what its `?` stand for.
    typealias Text = (text: String, parameters: [AttributeValue])

    /// - Returns: the request, and what it demands of the item that is there.
    func statement(
        _ drawn: DrawnOperation,
        _ write: [UInt8],
        _ attributes: WriteAttributes
    ) -> (operation: DynamoAPI.Operation, condition: WriteCondition) {
        switch drawn.kind {
        case .put, .conditionalPut:
            let item = self.put(drawn.key, write, attributes).key
            return (Self.ask(self.insertion(item)), .exists(false))
        case .update: return (Self.ask(self.change(drawn.key, write, attributes)), .exists(true))
        case .delete: return (Self.ask(self.deletion(drawn.key)), .none)
        case .strongGet, .eventualGet:
            let isConsistent = drawn.kind == .strongGet
            return (Self.ask(self.selection(drawn.key), isConsistent: isConsistent), .none)
        case .wide: preconditionFailure("asked for otherwise")
        }
    }

    // MARK: Texts

    func insertion(_ item: Item) -> Text {
        let entries = item.unpacked().entries
        let members = entries.map { "'\(Self.text($0.name))': ?" }.joined(separator: ", ")
        return ("INSERT INTO \(Self.table) VALUE {\(members)}", entries.map(\.value))
    }

    private func change(_ key: Int, _ write: [UInt8], _ attributes: WriteAttributes) -> Text {
        let set = [(name: TablePlan.Names.write, value: .string(write))] + attributes.present
        var text = "UPDATE \(Self.table) SET n = if_not_exists(n, 0) + 1"
        for entry in set { text += ", \(Self.text(entry.name)) = ?" }
        for name in attributes.absent { text += " REMOVE \(Self.text(name))" }
        let (condition, values) = self.condition(key)
        return (text + condition, set.map(\.value) + values)
    }

    func deletion(_ key: Int) -> Text {
        let (condition, values) = self.condition(key)
        return ("DELETE FROM \(Self.table)" + condition, values)
    }

    func selection(_ key: Int) -> Text {
        let (condition, values) = self.condition(key)
        return ("SELECT * FROM \(Self.table)" + condition, values)
    }

    private func condition(_ key: Int) -> Text {
        let entries = self.keys[key].unpacked().entries
        let text = entries.map { "\(Self.text($0.name)) = ?" }.joined(separator: " AND ")
        return (" WHERE " + text, entries.map(\.value))
    }

    private static func text(_ name: [UInt8]) -> String { String(decoding: name, as: UTF8.self) }

    // MARK: Requests

    /// One SELECT of several items, in a table without sort key.
    func selection(of keys: [Int], isConsistent: Bool) -> DynamoAPI.Operation {
        let marks = keys.map { _ in "?" }.joined(separator: ", ")
        let text = "SELECT * FROM \(Self.table) WHERE p IN [\(marks)]"
        return Self.ask(
            (text, keys.map { self.condition($0).parameters[0] }),
            isConsistent: isConsistent
        )
    }

    func batch(_ texts: [Text], isConsistent: Bool = false) -> DynamoAPI.Operation {
        let members = texts.map { Self.member($0, isConsistent: isConsistent) }
        return .statement(.batch(StatementBatch(members: members)))
    }

    func transaction(_ texts: [Text]) -> DynamoAPI.Operation {
        let members = texts.map { Self.member($0, isConsistent: false) }
        return .statement(.transaction(StatementTransaction(members: members)))
    }

    private static func ask(_ text: Text, isConsistent: Bool = false) -> DynamoAPI.Operation {
        self.sound(text) { () throws(ServiceError) in
            .statement(
                try StatementOperation(
                    Array(text.text.utf8),
                    parameters: text.parameters,
                    consistentRead: isConsistent
                )
            )
        }
    }

    private static func member(_ text: Text, isConsistent: Bool) -> StatementMember {
        self.sound(text) { () throws(ServiceError) in
            try StatementMember(
                Array(text.text.utf8),
                parameters: text.parameters,
                consistentRead: isConsistent
            )
        }
    }

    private static func sound<Result>(
        _ text: Text,
        _ read: () throws(ServiceError) -> Result
    ) -> Result {
        do throws(ServiceError) {
            return try read()
        } catch {
            preconditionFailure("\(text.text): \(error.message)")
        }
    }
}
