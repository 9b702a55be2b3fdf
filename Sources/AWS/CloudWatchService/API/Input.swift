import AWSProtocols
import JSON

/// A structure in an operation's input, read member by member.
///
/// Numbers, truth values and times may be texts: the query protocol has nothing else.
struct Input: ServiceInput {
    static let integerMax = Int(Int32.max)

    let json: JSONValue
    /// What its members' names follow in messages: `MetricData.member.1.`.
    let path: String

    init(_ json: JSONValue, path: String = "") {
        self.json = json
        self.path = path
    }

    func has(_ name: String) -> Bool { self[name] != nil }

    func refusal(of name: String, _ flaw: InputFlaw) -> ServiceFailure {
        switch flaw {
        case .absent:
            ServiceFailure("MissingParameter", "The parameter \(self.path)\(name) is required.")
        case .isNot(let kind): self.wrong(name, "must be " + kind)
        case .length(let text, let rule): self.violation(name, text, rule)
        }
    }

    func wrong(_ name: String, _ complaint: String) -> ServiceFailure {
        .invalidValue("The parameter \(self.path)\(name) \(complaint).")
    }

    private func violation(_ name: String, _ value: String, _ rule: String) -> ServiceFailure {
        .constraint(String(value.prefix(300)), self.path + name, rule, code: "ValidationError")
    }

    func text(_ name: String) throws(ServiceFailure) -> String? { try self.text(name, 1...255) }

    func neededText(_ name: String, _ length: ClosedRange<Int> = 1...255) throws(ServiceFailure)
        -> String
    {
        try self.need(name, try self.text(name, length))
    }

    func choice(_ name: String, of known: [String]) throws(ServiceFailure) -> String? {
        guard let text = try self.text(name) else { return nil }
        guard known.contains(text) else {
            let set = known.joined(separator: ", ")
            throw self.violation(name, text, "satisfy enum value set: [\(set)]")
        }
        return text
    }

    func choice<Choice: RawRepresentable<String> & CaseIterable>(_ name: String, _: Choice.Type)
        throws(ServiceFailure) -> Choice?
    {
        try self.choice(name, of: Choice.allCases.map(\.rawValue)).flatMap { Choice(rawValue: $0) }
    }

    func number(_ name: String) throws(ServiceFailure) -> Double? {
        guard let member = self[name] else { return nil }
        let text = member.numberText ?? member.string ?? ""
        // The service's own bound, 2^360, under which no sum overflows.
        guard let value = Double(text), abs(value) <= 0x1p360 else {
            throw .invalidValue(
                "The value \(text.prefix(40)) for parameter \(self.path)\(name) is invalid."
            )
        }
        return value
    }

    func neededNumber(_ name: String) throws(ServiceFailure) -> Double {
        try self.need(name, try self.number(name))
    }

    /// A whole number from one on.
    func count(_ name: String, most: Int = Input.integerMax) throws(ServiceFailure) -> Int? {
        guard let number = try self.number(name) else { return nil }
        guard let value = Int(exactly: number) else { throw self.wrong(name, "must be an integer") }
        guard value < 1 || value > most else { return value }
        let bound = value < 1 ? "greater than or equal to 1" : "less than or equal to \(most)"
        throw self.violation(name, "\(value)", "have value " + bound)
    }

    func neededCount(_ name: String) throws(ServiceFailure) -> Int {
        try self.need(name, try self.count(name))
    }

    func flag(_ name: String) throws(ServiceFailure) -> Bool? {
        try self.value(name, as: "true or false") { $0.bool ?? $0.string.flatMap { Bool($0) } }
    }

    /// Seconds since 1970; what is earlier or absurdly late counts as the bound.
    func time(_ name: String) throws(ServiceFailure) -> Double? {
        guard let member = self[name] else { return nil }
        let written = member.string.flatMap { CivilTime.seconds(iso: $0) ?? Double($0) }
        guard let seconds = member.real ?? written, !seconds.isNaN else {
            throw self.wrong(name, "must be a time in ISO 8601")
        }
        return min(max(seconds, 0), CivilTime.secondsMax)
    }

    func structure(_ name: String) throws(ServiceFailure) -> Input? {
        try self.value(name, as: "a structure") {
            $0.members == nil ? nil : Input($0, path: self.path + name + ".")
        }
    }

    /// The elements of a list, each read as a member by its name; none where there is no list.
    func list<Element>(
        _ name: String,
        most: Int,
        _ read: (Input, String) throws(ServiceFailure) -> Element?
    ) throws(ServiceFailure) -> [Element] {
        // The query protocol writes an empty list as an empty text.
        guard let member = self[name], member != "" else { return [] }
        guard let elements = member.array else { throw self.wrong(name, "must be a list") }
        guard elements.count <= most else {
            throw .invalidValue(
                "The collection \(self.path)\(name) must not have a size greater than \(most)."
            )
        }
        var found: [Element] = []
        for (index, element) in elements.enumerated() {
            let key = "\(name).member.\(index + 1)"
            found.append(try self.need(key, try read(Input([key: element], path: self.path), key)))
        }
        return found
    }

    func structures(_ name: String, most: Int) throws(ServiceFailure) -> [Input] {
        try self.list(name, most: most) { (list, key) throws(ServiceFailure) in
            try list.structure(key)
        }
    }

    func texts(_ name: String, most: Int, _ length: ClosedRange<Int> = 1...255)
        throws(ServiceFailure) -> [String]
    {
        try self.list(name, most: most) { (list, key) throws(ServiceFailure) in
            try list.text(key, length)
        }
    }

    func choices(_ name: String, of known: [String]) throws(ServiceFailure) -> [String] {
        try self.list(name, most: known.count) { (list, key) throws(ServiceFailure) in
            try list.choice(key, of: known)
        }
    }

    func numbers(_ name: String, most: Int) throws(ServiceFailure) -> [Double] {
        try self.list(name, most: most) { (list, key) throws(ServiceFailure) in
            try list.number(key)
        }
    }
}

extension ServiceFailure {
    static func validation(_ message: String) -> Self { Self("ValidationError", message) }

    static func invalidValue(_ message: String) -> Self { Self("InvalidParameterValue", message) }

    static func invalidCombination(_ message: String) -> Self {
        Self("InvalidParameterCombination", message)
    }

    static func expression(_ id: String, _ message: String) -> Self {
        .validation("Error in expression '\(id)': \(message)")
    }
}
