import CommandKit
import JSON

/// The variables of a running demo, and the templates that refer to them.
struct DemoVariableScope: Sendable {
    var variables: JSONValue

    subscript(name: String) -> JSONValue {
        get { self.variables[name] ?? .null }
        set { self.variables[name] = newValue }
    }

    /// Replaces each `{path}` with its text and each `$path` with its value; drops null members.
    func expandTemplate(_ template: JSONValue?) -> JSONValue {
        switch template ?? .null {
        case .string(let source):
            let text = self.interpolate(source)
            return source.hasPrefix("$")
                ? self.variables.value(atPath: text.dropFirst()) : .string(text)
        case .array(let elements): return .array(elements.map(self.expandTemplate))
        case .object(let members):
            let filled = members.map {
                JSONValue.Member(self.interpolate($0.name), self.expandTemplate($0.value))
            }
            return .object(filled.filter { $0.value != .null })
        case let other: return other
        }
    }

    /// Fills a text, and closes the gaps that absent values leave.
    func expandText(_ template: JSONValue?) -> String {
        self.expandTemplate(template).displayText.split(separator: " ").joined(separator: " ")
    }

    private func interpolate(_ source: String) -> String {
        let parts = source.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }
        return parts.enumerated().map { index, part in
            index.isMultiple(of: 2) ? String(part) : self.variables.value(atPath: part).displayText
        }.joined()
    }
}

extension JSONValue {
    /// The form in which a demo shows and compares a value.
    var displayText: String {
        switch self {
        case .null: ""
        case .bool(let value): "\(value)"
        case .number(let text), .string(let text): text
        case .array(let elements): elements.map(\.displayText).joined(separator: ", ")
        case .object(let members):
            members.map { "\($0.name)=\($0.value.displayText)" }.sorted().joined(separator: " ")
        }
    }

    var isTruthy: Bool { ![.null, false, 0, ""].contains(self) }

    /// The elements of nested lists, without nulls.
    var flattened: [JSONValue] { self.array?.flatMap(\.flattened) ?? (self == .null ? [] : [self]) }

    /// Subtracts a number, or removes the elements of a list.
    func subtracting(_ other: JSONValue) -> JSONValue {
        if let left = self.int, let right = other.int { return .integer(left - right) }
        guard self != .null, let removed = other.array?.map(\.displayText) else { return .null }
        return .array(self.flattened.filter { !removed.contains($0.displayText) })
    }

    fileprivate func value(atPath path: Substring, separator: Character = ".") -> JSONValue {
        path.split(separator: separator).reduce(self) { $0.evaluatePathSegment($1) }
    }

    private func evaluatePathSegment(_ segment: Substring) -> JSONValue {
        guard self != .null else { return .null }
        switch segment {
        case "count()": return .integer(self.members?.count ?? self.flattened.count)
        case "sum()": return .integer(self.flattened.reduce(0) { $0 + (Int($1.displayText) ?? 0) })
        case "duration()": return .string(DisplayFormat.duration((self.uint64 ?? 0) * 1_000))
        case "percent()":
            guard let tenths = self.int.map({ ($0 + 500) / 1_000 }) else { return .null }
            return .string("\(tenths / 10).\(tenths % 10)%")
        case "words()":
            return .array(self.displayText.split(separator: " ").map { .string(String($0)) })
        default: break
        }
        guard let elements = self.array else { return self[String(segment)] ?? .null }
        if let index = Int(segment) { return elements.dropFirst(index).first ?? .null }
        guard let equals = segment.firstIndex(of: "=") else {
            return .array(elements.flatMap { $0.evaluatePathSegment(segment).flattened })
        }
        let (path, wanted) = (segment[..<equals], segment[equals...].dropFirst())
        return .array(
            elements.filter { $0.value(atPath: path, separator: "/").displayText == wanted }
        )
    }
}
