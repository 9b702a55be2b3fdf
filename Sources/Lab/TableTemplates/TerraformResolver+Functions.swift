import JSON
import UserText

/// Evaluates Terraform's operators, loops and functions; any other form is unknown.
extension TerraformResolver {
    func evaluate(_ loop: TerraformExpression.Loop, in scope: Scope) -> Value {
        let elements: [(key: Value, value: Value)]
        switch self.evaluate(loop.collection, in: scope) {
        case .list(let all):
            // A set has the form of a list, but its elements are their own keys.
            elements = all.map { (.unknown, $0) }
        case .map(let members):
            let isCounted = members.allSatisfy { Int($0.key) != nil && $0.value.isInstance }
            guard isCounted || loop.names != [TerraformExpression.Loop.splat] else {
                return .unknown
            }
            let keys = isCounted ? (0..<members.count).map(String.init) : members.keys.sorted()
            elements = keys.map { (isCounted ? .literal($0) : .text($0), members[$0] ?? .unknown) }
        default: return .unknown
        }
        var (list, map, inner) = ([Value](), [String: Value](), scope)
        for element in elements {
            inner.loopNames[loop.names[0]] = element.key
            inner.loopNames[loop.names[loop.names.count - 1]] = element.value
            guard let isKept = self.evaluate(loop.condition, in: inner).bool else {
                return .unknown
            }
            guard isKept else { continue }
            let value = self.evaluate(loop.value, in: inner)
            if let key = loop.key {
                guard let key = self.knownText(self.evaluate(key, in: inner)) else {
                    return .unknown
                }
                map[key] = value
            } else {
                list.append(value)
            }
        }
        return loop.key == nil ? .list(list) : .map(map)
    }

    /// Whether an expression certainly names a member that does not exist.
    func isAbsent(_ expression: TerraformExpression, in scope: Scope) -> Bool {
        guard case .member(let base, let index) = expression,
            let key = self.knownText(self.evaluate(index, in: scope))
        else { return false }
        switch self.evaluate(base, in: scope) {
        case .null: return true
        case .map(let members): return members[key] == nil
        case .list(let elements): return Int(key).map { $0 >= elements.count } ?? false
        default: return self.isAbsent(base, in: scope)
        }
    }

    /// Converts a value to the type of its variable, which can give members defaults.
    func convert(_ value: Value, to type: TerraformExpression?) -> Value {
        switch (type, value) {
        case (.name("string"), .literal(let text)): return .text(text)
        case (.name("number"), .text(let text)) where Double(text) != nil: return .literal(text)
        case (.name("bool"), .text(let text)) where Bool(text) != nil: return .literal(text)
        case (.call("optional", let parts), .null) where parts.count == 2:
            let fallback = self.evaluate(parts[1], in: Scope(module: Address(), isLink: false))
            return self.convert(fallback, to: parts[0])
        case (.call("optional", let parts), _): return self.convert(value, to: parts.first)
        case (.call("map", let parts), .map(let members)):
            return .map(members.mapValues { self.convert($0, to: parts.first) })
        case (.call(let kind, let parts), .list(let elements)) where kind != "tuple":
            let list = Value.list(elements.map { self.convert($0, to: parts.first) })
            return kind == "set" ? Self.sortingSet(list) : list
        case (.call("object", let parts), .map(let members)):
            guard case .object(let types) = parts.first else { return .unknown }
            var converted: [String: Value] = [:]
            for case (.text(let key), let type) in types {
                converted[key] = self.convert(members[key] ?? .null, to: type)
            }
            return .map(converted)
        default: return value
        }
    }

    /// Gives a set of strings Terraform's order.
    private static func sortingSet(_ value: Value) -> Value {
        guard case .list(let elements) = value else { return value }
        let texts = elements.compactMap { if case .text(let text) = $0 { text } else { nil } }
        return texts.count == elements.count ? .list(Set(texts).sorted().map(Value.text)) : value
    }

    private func isEqual(_ left: Value, _ right: Value) -> Bool? {
        switch (left, right) {
        case (.unknown, _), (_, .unknown): return nil
        case (.null, .null): return true
        case (.null, let other), (let other, .null):
            // An attribute that only AWS knows can be null.
            return other.text != nil && self.knownText(other) == nil ? nil : false
        case (.literal(let left), .literal(let right)):
            return left == right || Double(left).map { $0 == Double(right) } == true
        // Equality converts no types.
        case (.literal, .text), (.text, .literal):
            return self.knownText(left) != nil && self.knownText(right) != nil ? false : nil
        default:
            guard let left = self.knownText(left), let right = self.knownText(right) else {
                return nil
            }
            return left == right
        }
    }

    private func callOperator(_ name: String, _ arguments: [Value]) -> Bool? {
        let flags = arguments.compactMap(\.bool)
        switch (name, arguments.count, flags.count) {
        case ("==", 2, _): return self.isEqual(arguments[0], arguments[1])
        case ("!=", 2, _): return self.isEqual(arguments[0], arguments[1]).map(!)
        case ("!", 1, 1): return !flags[0]
        case ("&&", 2, 2): return flags[0] && flags[1]
        case ("||", 2, 2): return flags[0] || flags[1]
        default: return nil
        }
    }

    /// Computes with whole numbers; a fraction or an overflow yields nil.
    private func callArithmetic(_ name: String, _ arguments: [Value]) -> String? {
        let numbers = arguments.compactMap { $0.text.flatMap { Int32($0) }.map(Int.init) }
        guard arguments.count == 2, numbers.count == 2 else { return nil }
        let (left, right) = (numbers[0], numbers[1])
        switch name {
        case "+": return String(left + right)
        case "-": return String(left - right)
        case "*": return String(left * right)
        case "/": return right != 0 && left.isMultiple(of: right) ? String(left / right) : nil
        case "%": return right != 0 ? String(left % right) : nil
        case "<": return String(left < right)
        case "<=": return String(left <= right)
        case ">": return String(left > right)
        case ">=": return String(left >= right)
        default: return nil
        }
    }

    private func callTextFunction(_ name: String, _ arguments: [Value]) -> String? {
        guard let first = self.knownText(arguments[0]) else { return nil }
        switch (name, arguments.last, arguments.count) {
        case ("upper", _, 1): return first.uppercased()
        case ("lower", _, 1): return first.lowercased()
        case ("trimprefix", .text(let prefix), 2): return String(first.trimmingPrefix(prefix))
        case ("trimsuffix", .text(let suffix), 2):
            return String(first.dropLast(first.hasSuffix(suffix) ? suffix.count : 0))
        case ("replace", .text(let new), 3):
            // Slashes enclose a regular expression.
            guard let old = self.knownText(arguments[1]), !old.isEmpty,
                old.count == 1 || !old.hasPrefix("/") || !old.hasSuffix("/"),
                first.utf8.count * new.utf8.count < self.budget
            else { return nil }
            return first.split(separator: old, omittingEmptySubsequences: false).joined(
                separator: new
            )
        case ("join", .list(let elements), 2):
            let texts = elements.compactMap(\.text)
            guard texts.count == elements.count, first.utf8.count * texts.count < self.budget
            else { return nil }
            return texts.joined(separator: first)
        case ("format", _, _):
            let parts = first.split(separator: "%s", omittingEmptySubsequences: false)
            let texts = arguments.dropFirst().compactMap(\.text) + [""]
            guard parts.count == arguments.count, texts.count == parts.count,
                !parts.joined().contains("%")
            else { return nil }
            return zip(parts, texts).map { $0 + $1 }.joined()
        default: return nil
        }
    }

    func call(_ name: String, _ arguments: [Value], in scope: Scope) -> Value {
        guard let first = arguments.first else { return .unknown }
        if let flag = self.callOperator(name, arguments) { return .literal(String(flag)) }
        if let result = self.callArithmetic(name, arguments) { return .literal(result) }
        if let text = self.callTextFunction(name, arguments) { return .text(text) }
        switch (name, first, arguments.count) {
        case ("?", _, 3): return first.bool.map { arguments[$0 ? 1 : 2] } ?? .unknown
        case ("length", .list(let elements), 1): return .literal(String(elements.count))
        case ("length", .map(let members), 1): return .literal(String(members.count))
        case ("toset", .list, 1): return Self.sortingSet(first)
        case ("tolist", .list, 1), ("tomap", .map, 1): return first
        case ("lookup", .map(let members), 2...3):
            guard let key = self.knownText(arguments[1]) else { return .unknown }
            return members[key] ?? arguments.dropFirst(2).first ?? .unknown
        case ("concat", _, _):
            let lists = arguments.compactMap { if case .list(let all) = $0 { all } else { nil } }
            return lists.count == arguments.count ? .list(Array(lists.joined())) : .unknown
        case ("coalesce", _, _):
            let found = arguments.first { $0.text != "" && self.isEqual($0, .null) != true }
            return found ?? .unknown
        case ("tostring", _, 1): return first.text.map(Value.text) ?? .unknown
        case ("one", .list(let elements), 1) where elements.count == 1: return elements[0]
        case ("jsonencode", _, 1): return self.encodeText(first)
        case ("merge", _, _):
            var merged: [String: Value] = [:]
            for argument in arguments {
                if case .null = argument { continue }
                guard case .map(let members) = argument else { return .unknown }
                merged.merge(members) { $1 }
            }
            return .map(merged)
        case ("templatefile", .text(let path), 2):
            guard case .map(let names) = arguments[1],
                let text = try? TextFile(self.sources.resolve(path), limit: TerraformSources.limit)
            else { return .unknown }
            self.budget -= text.bytes.count
            return self.evaluate(
                TerraformParser.parseTemplate(text.bytes),
                in: Scope(module: scope.module, isLink: false, names: names)
            )
        default: return .unknown
        }
    }

    /// Returns a value as JSON text, or unknown if any part of it is.
    func encodeText(_ value: Value) -> Value {
        guard let json = self.encode(value) else { return .unknown }
        return .text(String(decoding: json.serialized(), as: UTF8.self))
    }

    private func encode(_ value: Value) -> JSONValue? {
        switch value {
        case .null: return .null
        case .text(let text): return .string(text)
        case .literal(let text): return try? JSONValue(parsing: Array(text.utf8))
        case .list(let elements):
            let encoded = elements.compactMap(self.encode)
            return encoded.count == elements.count ? .array(encoded) : nil
        case .map(let members):
            var object: JSONValue = [:]
            for (key, member) in members.sorted(by: { $0.key < $1.key }) {
                guard let encoded = self.encode(member) else { return nil }
                object[key] = encoded
            }
            return object
        default: return nil
        }
    }
}
