import YAML

/// The one table of the settings and resources that cannot change a verdict.
public enum HarmlessSettings {
    /// The type under which the settings of `serverless.yml` stand.
    static let serverlessType = "serverless.yml"
    /// The type under which API Gateway's extensions to OpenAPI stand.
    public static let openAPIType = "OpenAPI"
    static let tableType = "AWS::DynamoDB::Table"

    private struct Pattern {
        var keys: [Substring]
        var value: Substring?
    }

    private static let patterns: [String: [Pattern]] = {
        guard let root = try? YAMLParser.parseDocument(in: Array(harmlessSettingsTable.utf8))
        else { preconditionFailure("the table of harmless settings is no YAML") }
        var patterns: [String: [Pattern]] = [:]
        for entry in root.entries {
            let listed = entry.value.elements.compactMap(\.text).map { text in
                let sides = text.split(separator: "=")
                return Pattern(keys: sides[0].split(separator: "."), value: sides.dropFirst().first)
            }
            for type in entry.key.split(separator: " ") {
                patterns[String(type), default: []] += listed
            }
        }
        return patterns
    }()

    private static func matches(_ pattern: Substring, _ name: String) -> Bool {
        pattern.last == "*" ? name.utf8.starts(with: pattern.utf8.dropLast()) : pattern == name
    }

    /// Returns whether a setting is harmless with any value, or else with the given one.
    static func contains(_ path: [String], of type: String, value: String? = nil) -> Bool {
        [type, "all"].contains { key in
            (self.patterns[key] ?? []).contains { pattern in
                pattern.keys.elementsEqual(path, by: self.matches)
                    && pattern.value.map { $0.lowercased() == value?.lowercased() } != false
            }
        }
    }

    /// Returns whether a type of resource is harmless even if it refers to one that runs.
    public static func containsResource(ofType type: String) -> Bool {
        (self.patterns["resources"] ?? []).contains { self.matches($0.keys[0], type) }
    }
}
