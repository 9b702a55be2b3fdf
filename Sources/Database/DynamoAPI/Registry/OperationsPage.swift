extension OperationRegistry {
    /// The first part of `atoll operations --markdown`, which appends DAX.
    public static var markdown: String {
        var text = """
            # Operations

            Atoll supports every operation of DynamoDB and DynamoDB Streams, and Lambda's \
            operations on event source
            mappings. The permissions are those that policies must allow, \
            where they are enforced.

            | operation | area | supported | notes | capacity units | permission |
            |---|---|---|---|---|---|

            """
        for area in self.areas {
            for operation in area.operations {
                let here = operation.isPartial ? "partly" : "yes"
                text += "| \(operation.name) | \(area.name) | \(here) | \(operation.note) "
                let actions = operation.actions.joined(separator: " ")
                text += "| \(operation.capacity.rawValue) | \(actions) |\n"
            }
        }
        return text
    }
}
