import YAML

/// Replaces the values of an FIS template that only AWS knows, such as subnets, with placeholders.
extension TableFileReader {
    /// The members that decide what a fault does, and which must therefore be known.
    private static let decisiveMembers: Set = [
        "ActionId", "ResourceType", "SelectionMode", "Source", "StartAfter", "ExperimentOptions",
        "Tags",
        "duration", "scope", "region", "service", "operations", "percentage", "alarmStates",
    ]

    /// Evaluates the member `key` of an FIS template; each replaced value gets a note.
    mutating func replaceUnknownValues(in node: YAMLNode, key: String, depth: Int = 0) -> YAMLNode?
    {
        guard depth < 8, !Self.decisiveMembers.contains(key) else { return node }
        let value: YAMLNode?
        do { value = try self.functions.evaluateNode(node) } catch {
            self.addNote("using a placeholder for a value on line \(node.line): \(error.message)")
            let placeholder = node.makeScalar("{{line \(node.line)}}")
            return ["ResourceArns", "Values"].contains(key)
                ? node.makeSequence([placeholder]) : placeholder
        }
        // A placeholder would select every table instead of the intended one.
        guard let value, value.text == nil,
            value["ResourceType"]?.text != "aws:dynamodb:global-table"
        else { return value }
        guard case .mapping = value.content else {
            return value.makeSequence(
                value.elements.compactMap {
                    self.replaceUnknownValues(in: $0, key: "", depth: depth + 1)
                }
            )
        }
        var entries: [YAMLEntry] = []
        for var entry in value.entries {
            guard
                let member = self.replaceUnknownValues(
                    in: entry.value,
                    key: entry.key,
                    depth: depth + 1
                )
            else { continue }
            entry.value = member
            entries.append(entry)
        }
        return value.makeMapping(entries: entries)
    }
}
