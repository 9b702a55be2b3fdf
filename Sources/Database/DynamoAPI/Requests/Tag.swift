/// A tag of a table.
public struct Tag: Equatable, Sendable {
    public var key: String
    public var value: String

    public init(key: String, value: String) {
        self.key = key
        self.value = value
    }
}

extension Tag {
    /// Reads `Tags`, rejecting invalid keys, invalid values and duplicate keys.
    static func parseAll(_ tree: ValidatedRequestJSON) throws(ServiceError) -> [Tag] {
        var tags: [Tag] = []
        for tree in tree.structures(named: "Tags") ?? [] {
            let key = try self.checkedKey(tree.string(named: "Key"))
            let value = tree.string(named: "Value")
            guard let value, self.isValidText(value, upTo: 256) else {
                throw .validation("The Tag Value provided is invalid, Value: \(value ?? "null")")
            }
            tags.append(Tag(key: key, value: value))
        }
        var keys: Set<String> = []
        for tag in tags where !keys.insert(tag.key).inserted {
            throw .validation(
                "Duplicate Tag Keys provided as input: Duplicate Tag Key found \(tag.key)"
            )
        }
        guard tags.count <= TableLimits.tagsMax else { throw .tooManyTags }
        return tags
    }

    static func checkedKey(_ key: String?) throws(ServiceError) -> String {
        guard let key, !key.isEmpty, self.isValidText(key, upTo: 128) else {
            throw .validation("The Tag Key provided is invalid, Key: \(key ?? "null")")
        }
        guard !key.lowercased().utf8.starts(with: "aws:".utf8) else {
            throw .validation("Tag Key cannot be prefixed with aws:, Key: \(key)")
        }
        return key
    }

    /// Checks the length, and allows only Unicode letters, digits, spaces and `+-=._:/@`.
    static func isValidText(_ text: String, upTo max: Int) -> Bool {
        guard text.unicodeScalars.count <= max else { return false }
        return text.unicodeScalars.allSatisfy { scalar in
            switch scalar.properties.generalCategory {
            case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter,
                .otherLetter, .decimalNumber, .letterNumber, .otherNumber, .spaceSeparator,
                .lineSeparator, .paragraphSeparator:
                true
            default: "+-=._:/@".unicodeScalars.contains(scalar)
            }
        }
    }
}
