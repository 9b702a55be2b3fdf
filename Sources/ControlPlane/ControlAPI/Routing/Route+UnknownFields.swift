import HTTP
import JSON
import Topology

/// Rejects the parts of a request that decoding would ignore.
///
/// An ignored field can change the action: without its `id`, a heal ends every fault. Only the
/// public API checks this. The processes of a cluster can run different versions, so their routes
/// ignore the members that a later version adds.
extension Route {
    /// Throws 400 for the first field or query parameter that is unknown, misplaced or repeated.
    public func rejectUnknownFields(query: [(name: String, value: String)], body: [UInt8])
        throws(APIError)
    {
        let route = "\(self.method.name) \(self.path)"
        let json = try Self.parseBody(body)
        guard let fields = json.members else {
            throw APIError(400, "the body must be a JSON object")
        }
        let members = self.declaredMembers(for: json)
        if self.hasBody, let name = query.first?.name {
            throw APIError(
                400,
                Self.describeUnknown("query parameter", name, among: members.map(\.name)),
                hint: "\(route) takes its fields in the body, and no query."
            )
        }
        guard !self.hasBody else { return try Self.check(fields, against: members, at: "") }
        let parameters = members.filter { $0.name != self.pattern.parameter?.name }
        if let name = fields.first?.name {
            throw APIError(
                400,
                Self.describeUnknown("field", name, among: parameters.map(\.name)),
                hint: "\(route) takes its parameters in the query, and no body."
            )
        }
        let given = query.map { JSONValue.Member($0.name, .null) }
        try Self.check(given, against: parameters, at: "", noun: "query parameter")
    }

    /// The members that `kind` selects; without a valid `kind`, those of all variants.
    private func declaredMembers(for json: JSONValue) -> [JSONTypeSchema.Member] {
        guard !Request.variants.isEmpty else { return self.requestMembers }
        let kind = json[TaggedUnionVariant.selector]?.string
        if let variant = Request.variants.first(where: { $0.kind == kind }) {
            return variant.members
        }
        var seen: Set<String> = []
        return Request.variants.flatMap(\.members).filter { seen.insert($0.name).inserted }
    }

    private static func check(
        _ fields: [JSONValue.Member],
        against members: [JSONTypeSchema.Member],
        at path: String,
        noun: String = "field"
    ) throws(APIError) {
        var seen: Set<String> = []
        for field in fields {
            guard let member = members.first(where: { $0.name == field.name }) else {
                let names = members.map(\.name)
                throw APIError(400, self.describeUnknown(noun, field.name, at: path, among: names))
            }
            guard seen.insert(member.name).inserted else {
                throw APIError(400, "the \(noun) \"\(path)\(member.name)\" is given twice")
            }
            try self.check(field.value, against: member.shape, at: path + member.name)
        }
    }

    /// Descends as deep as the schema; decoding reports a value of the wrong type.
    private static func check(_ value: JSONValue, against shape: JSONTypeSchema, at path: String)
        throws(APIError)
    {
        switch (shape.nonNull, value) {
        case (.object(_, let members), .object(let fields)):
            try self.check(fields, against: members, at: path + ".")
        case (.dictionary(let shape), .object(let entries)):
            for entry in entries {
                try self.check(entry.value, against: shape, at: "\(path).\(self.quote(entry.name))")
            }
        case (.array(let shape), .array(let elements)):
            for (index, element) in elements.enumerated() {
                try self.check(element, against: shape, at: "\(path)[\(index)]")
            }
        default: break
        }
    }

    private static func describeUnknown(
        _ noun: String,
        _ name: String,
        at path: String = "",
        among known: [String]
    ) -> String {
        let problem = "unknown \(noun) \"\(path)\(self.quote(name))\""
        // A known name in the wrong part of the request needs no suggestion.
        if known.contains(name) { return problem }
        if let nearest = SpellingSuggestion.nearest(to: name, among: known) {
            return "\(problem); did you mean \"\(nearest)\"?"
        }
        return "\(problem); valid names: \(known.isEmpty ? "none" : known.joined(separator: ", "))"
    }

    /// Makes a caller's name safe for a terminal, and short enough for one line.
    private static func quote(_ name: String) -> String {
        PercentCoding.encoded(String(decoding: name.utf8.prefix(80), as: UTF8.self))
    }
}
