public import JSON

/// The place of one value in a JSON document, such as `$.orders[0].id`.
public struct JSONPath: Sendable {
    private enum Step: Sendable {
        case member(String)
        case element(Int)
    }

    public let source: String
    private var steps: [Step] = []

    public init?(_ source: String) {
        self.source = source
        var rest = source[...]
        guard rest.popFirst() == "$" else { return nil }
        while let sign = rest.popFirst() {
            let word = rest.prefix { !".[]*".contains($0) }
            rest = rest[word.endIndex...]
            if sign == ".", !word.isEmpty {
                self.steps.append(.member(String(word)))
            } else if sign == "[", rest.popFirst() == "]", let index = Int(word), index >= 0 {
                self.steps.append(.element(index))
            } else {
                return nil
            }
        }
    }

    /// The name of the same value in a form, such as `orders[0][id]`.
    public var formName: String {
        self.steps.reduce("") { name, step in
            switch step {
            case .member(let member): name.isEmpty ? member : "\(name)[\(member)]"
            case .element(let index): "\(name)[\(index)]"
            }
        }
    }

    public func value(in document: JSONValue) -> JSONValue? {
        self.steps.reduce(Optional(document)) { value, step in
            switch step {
            case .member(let name): value?[name]
            case .element(let index): value?.array?.dropFirst(index).first
            }
        }
    }

    /// Returns the string, number or Boolean at the path as text.
    public func text(in document: JSONValue) -> String? {
        let value = self.value(in: document)
        return value?.string ?? value?.numberText ?? value?.bool.map { "\($0)" }
    }
}
