import JSON

/// The result that a step requires.
struct Expectation: Sendable {
    enum Result: Sendable {
        /// `ok`, `nothing`, an exception's name, or the whole result as a slide shows it.
        case text(String)
        case anyError
        case itemCount(Int)
        /// Attributes of the first item, or facts of a view. Each is a value, `> N` or `< N`.
        case values([(name: String, condition: String)])
    }

    var result: Result
    /// Whether the step repeats until it has that result.
    var repeats: Bool = false

    /// Reads the words that stand for more than one result.
    static func parse(_ text: String) -> Result {
        let words = text.split(separator: " ")
        if words.count == 2, ["item", "items"].contains(words[1]), let count = Int(words[0]) {
            return .itemCount(count)
        }
        return text == "error" ? .anyError : .text(text)
    }

    /// Takes a request's result as ``ValueTable`` stores it, and as text.
    func isMet(by result: JSONValue, text: String) -> Bool {
        switch self.result {
        case .text(let expected): expected == text
        case .anyError: result["error"] != nil
        case .itemCount(let count): result["items"]?.array?.count == count
        case .values:
            self.isMet {
                let value = result.arrayMember("items").first?[$0]?.members?.first?.value
                return value?.string ?? value?.bool?.description
            }
        }
    }

    /// Takes the function that returns a named value; an unknown value meets no condition.
    func isMet(_ lookUp: (String) -> String?) -> Bool {
        guard case .values(let conditions) = self.result else { return false }
        return conditions.allSatisfy { name, condition in
            guard let value = lookUp(name) else { return false }
            if value == condition { return true }
            guard let number = Double(value), let (isAbove, limit) = Self.bound(of: condition)
            else { return false }
            return isAbove ? number > limit : number < limit
        }
    }

    static func bound(of condition: String) -> (isAbove: Bool, limit: Double)? {
        guard let sign = condition.first, "<>".contains(sign),
            let limit = Double(condition.dropFirst().drop { $0 == " " })
        else { return nil }
        return (sign == ">", limit)
    }
}
