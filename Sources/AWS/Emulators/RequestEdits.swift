import JSON

/// The edits of request bodies that the rules use.
extension JSONValue {
    /// Edits each global index that a CreateTable or UpdateTable request creates.
    mutating func editGlobalIndexes(_ edit: (inout JSONValue) -> Void) {
        self.editElements(of: "GlobalSecondaryIndexes", edit)
        self.editElements(of: "GlobalSecondaryIndexUpdates") { update in
            guard var index = update["Create"] else { return }
            edit(&index)
            update["Create"] = index
        }
    }

    mutating func editIndexes(_ edit: (inout JSONValue) -> Void) {
        self.editGlobalIndexes(edit)
        self.editElements(of: "LocalSecondaryIndexes", edit)
    }

    mutating func putPartitionKeyFirst() {
        let keys = self.arrayMember("KeySchema")
        guard keys.map({ $0["KeyType"] }) == ["RANGE", "HASH"] else { return }
        self["KeySchema"] = .array(keys.reversed())
    }

    /// Changes only a table with an index, because DynamoDB Local rejects the others too.
    mutating func removeUnusedAttributeDefs() {
        let indexes =
            self.arrayMember("GlobalSecondaryIndexes") + self.arrayMember("LocalSecondaryIndexes")
        guard !indexes.isEmpty, let all = self["AttributeDefinitions"]?.array else { return }
        let keys = (indexes + [self]).flatMap { $0.arrayMember("KeySchema") }
        let used = Set(keys.map { $0["AttributeName"]?.string })
        self["AttributeDefinitions"] = .array(
            all.filter { used.contains($0["AttributeName"]?.string) }
        )
    }

    mutating func removeUnusedPlaceholders() {
        let expressions = (self.members ?? []).filter { $0.name.hasSuffix("Expression") }
        let words = expressions.compactMap(\.value.string).flatMap { text in
            text.split { !$0.isLetter && !$0.isNumber && !"_#:".contains($0) }
        }
        let used = Set(words.map(String.init))
        for name in ["ExpressionAttributeNames", "ExpressionAttributeValues"] {
            guard let kept = self[name]?.members?.filter({ used.contains($0.name) }) else {
                continue
            }
            self[name] = kept.isEmpty ? nil : .object(kept)
        }
    }

    func withoutDuplicateSetMembers(isSet: Bool = false) -> JSONValue {
        switch self {
        case .array(let elements) where isSet:
            // Swift's strings would equate different Unicode forms, which DynamoDB keeps apart.
            var seen: Set<[UInt8]> = []
            return .array(elements.filter { seen.insert($0.serialized()).inserted })
        case .array(let elements): return .array(elements.map { $0.withoutDuplicateSetMembers() })
        case .object(let members):
            return .object(
                members.map { member in
                    let isSet = ["SS", "NS", "BS"].contains(member.name)
                    return Member(
                        member.name,
                        member.value.withoutDuplicateSetMembers(isSet: isSet)
                    )
                }
            )
        default: return self
        }
    }

    private mutating func editElements(of name: String, _ edit: (inout JSONValue) -> Void) {
        guard var elements = self[name]?.array else { return }
        for position in elements.indices { edit(&elements[position]) }
        self[name] = .array(elements)
    }
}
