import JSON

/// A part of a document that knows where it stands, so that every fault can say so.
struct Element {
    let value: JSONValue
    /// Such as `Statement[1].Condition`; empty for the document itself.
    private let place: String

    init(_ value: JSONValue, at place: String = "") {
        self.value = value
        self.place = place
    }

    func fault(_ text: String) -> PolicyFault {
        PolicyFault(at: self.place.isEmpty ? "The policy" : self.place, text)
    }

    subscript(name: String) -> Element? {
        self.value.members?.first { $0.name.hasBytes(of: name) }.map(self.element(of:))
    }

    func required(_ name: String) throws(PolicyFault) -> Element {
        guard let element = self[name] else { throw self.fault("needs \(name)") }
        return element
    }

    /// The one of a pair such as `Action` and `NotAction`.
    func either(_ name: String) throws(PolicyFault) -> (element: Element, isNegated: Bool) {
        switch (self[name], self["Not" + name]) {
        case (let element?, nil): return (element, false)
        case (nil, let element?): return (element, true)
        case (nil, nil): throw self.fault("needs \(name) or Not\(name)")
        case (_?, _?): throw self.fault("has both \(name) and Not\(name); keep one")
        }
    }

    /// A name that comes twice is refused: JSON would let one of the two vanish.
    func members() throws(PolicyFault) -> [(name: String, element: Element)] {
        guard let members = self.value.members else { throw self.fault("must be an object") }
        var seen: Set<[UInt8]> = []
        for member in members where !seen.insert(Array(member.name.utf8)).inserted {
            throw self.fault("has \(member.name) twice; join the two")
        }
        return members.map { ($0.name, self.element(of: $0)) }
    }

    func expectMembers(among known: [String]) throws(PolicyFault) {
        for (name, element) in try self.members() where !known.contains(where: name.hasBytes) {
            throw element.fault("unknown element; expected one of \(known.joined(separator: ", "))")
        }
    }

    /// The language lets a list of one go without its brackets.
    func oneOrMore() throws(PolicyFault) -> [Element] {
        guard let values = self.value.array else { return [self] }
        guard !values.isEmpty else { throw self.fault("is empty; list at least one") }
        return values.enumerated().map { Element($1, at: "\(self.place)[\($0)]") }
    }

    func text() throws(PolicyFault) -> String {
        guard let text = self.value.string else { throw self.fault("must be a string") }
        return text
    }

    /// The value of a condition, where quotes around numbers and Booleans are optional.
    func scalar() throws(PolicyFault) -> String {
        switch self.value {
        case .string(let text), .number(let text): return text
        case .bool(let value): return String(value)
        case .null, .array, .object: throw self.fault("must be a string, a number or a Boolean")
        }
    }

    private func element(of member: JSONValue.Member) -> Element {
        Element(member.value, at: self.place.isEmpty ? member.name : "\(self.place).\(member.name)")
    }
}
