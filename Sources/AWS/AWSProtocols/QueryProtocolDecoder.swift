import JSON

/// The input of AWS's query protocol: `Dimensions.member.1.Name=TableName`.
enum QueryProtocolDecoder {
    private typealias Field = (path: ArraySlice<Substring>, value: String)
    private static let depthMax = 16

    /// Builds a JSON tree with string leaves from dotted parameter names, or returns nil if it is
    /// too deep.
    static func decodeParameters(_ parameters: [AWSServiceRequest.Parameter]) -> JSONValue? {
        let fields = parameters.map { Field($0.name.split(separator: ".")[...], $0.value) }
        guard fields.allSatisfy({ $0.path.count <= self.depthMax }) else { return nil }
        return .object(self.decodeMembers(fields))
    }

    private static func decodeMembers(_ fields: [Field]) -> [JSONValue.Member] {
        var groups: [Substring: [Field]] = [:]
        for field in fields {
            guard let name = field.path.first else { continue }
            groups[name, default: []].append((field.path.dropFirst(), field.value))
        }
        return groups.sorted { $0.key < $1.key }
            .map { JSONValue.Member(String($0.key), self.decodeValue($0.value)) }
    }

    private static func decodeValue(_ fields: [Field]) -> JSONValue {
        let members = self.decodeMembers(fields)
        guard !members.isEmpty else { return .string(fields.last?.value ?? "") }
        guard let numbered = members.first(where: { $0.name == "member" })?.value.members else {
            return .object(members)
        }
        return .array(numbered.sorted { Int($0.name) ?? 0 < Int($1.name) ?? 0 }.map(\.value))
    }
}
