import AWSProtocols
import JSON

extension ServiceFailure {
    static func notFound(_ message: String) -> ServiceFailure {
        ServiceFailure("ResourceNotFoundException", message, status: 404)
    }

    static func conflict(_ message: String) -> ServiceFailure {
        ServiceFailure("ConflictException", message, status: 409)
    }

    static func tooLong(_ name: String) -> ServiceFailure {
        .invalid("Maximum length exceeded: \(name)")
    }

    /// `what` is a plural.
    static func quota(_ what: String, _ max: Int, end: String = ".") -> ServiceFailure {
        let message = "The number of \(what) cannot exceed \(max)\(end)"
        return ServiceFailure("ServiceQuotaExceededException", message, status: 402)
    }
}

/// The members of an object in a request, each checked for its type and its length.
///
/// Patterns are not checked: public templates have placeholders with blanks in them.
struct Members: ServiceInput {
    let json: JSONValue

    init(_ json: JSONValue?, _ name: String) throws(ServiceFailure) {
        guard let json, json.members != nil else { throw .invalid("\(name) must be an object.") }
        self.json = json
    }

    func refusal(of name: String, _ flaw: InputFlaw) -> ServiceFailure {
        switch flaw {
        case .absent: .invalid("Missing required parameter: \(name)")
        case .isNot(let kind): .invalid("\(name) must be \(kind).")
        case .length: .tooLong(name)
        }
    }

    static func check(_ text: String, _ name: String, max: Int) throws(ServiceFailure) {
        guard text.unicodeScalars.count <= max else { throw .tooLong(name) }
    }

    func text(_ name: String, max: Int) throws(ServiceFailure) -> String? {
        try self.text(name, 0...max)
    }

    func required(_ name: String, max: Int) throws(ServiceFailure) -> String {
        try self.need(name, try self.text(name, max: max).flatMap { $0.isEmpty ? nil : $0 })
    }

    /// One of some words; the first where it is absent.
    func word(_ name: String, among words: [String]) throws(ServiceFailure) -> String {
        let word = try self.text(name, max: 64) ?? words[0]
        guard words.contains(word) else {
            throw .invalid("'\(name)' must be one of \(words.joined(separator: ", ")).")
        }
        return word
    }

    func list(_ name: String) throws(ServiceFailure) -> [JSONValue] {
        try self.value(name, as: "a list") { $0.array } ?? []
    }

    func texts(_ name: String) throws(ServiceFailure) -> [String] {
        let list = try self.list(name)
        let texts = list.compactMap(\.string)
        guard texts.count == list.count else { throw .invalid("\(name) must hold strings.") }
        return texts
    }

    /// An empty one where it is absent.
    func object(_ name: String) throws(ServiceFailure) -> Members {
        try Members(self[name] ?? [:], name)
    }

    /// The members of an object whose names the user chooses.
    func entries(_ name: String, nameMax: Int = 64) throws(ServiceFailure) -> [JSONValue.Member] {
        let entries = try self.object(name).json.members ?? []
        for entry in entries { try Self.check(entry.name, name, max: nameMax) }
        return entries
    }

    /// An object of strings.
    func map(_ name: String, nameMax: Int = 64, max: Int) throws(ServiceFailure) -> Members {
        for entry in try self.entries(name, nameMax: nameMax) {
            guard let text = entry.value.string else {
                throw .invalid("\(entry.name) in \(name) must be a string.")
            }
            try Self.check(text, entry.name, max: max)
        }
        return try self.object(name)
    }

    func tags(_ name: String = "tags") throws(ServiceFailure) -> JSONValue {
        guard try self.entries(name, nameMax: 128).count <= Quotas.tagsMax else {
            throw .tooLong(name)
        }
        return try self.map(name, nameMax: 128, max: 256).json
    }
}

extension JSONValue {
    /// An object with only these members.
    func keeping(_ names: [String]) -> JSONValue {
        .object((self.members ?? []).filter { names.contains($0.name) && $0.value != .null })
    }
}
