/// The first argument of `SEARCH`: `{AWS/DynamoDB,TableName} MetricName="ReadThrottleEvents"`.
struct MetricSearch {
    static let foundMax = 500

    /// What is quoted must be all of a name or value, what is not may be a part in any case.
    private struct Term: Equatable, Sendable {
        var property: String?
        var text: String
        var isExact: Bool
    }

    /// The namespace, and the names of all dimensions.
    private var schema: (namespace: String, dimensions: [String])?
    private var terms = Logic<Term>.all([])
    /// How many comparisons a metric takes.
    let size: Int

    init(_ text: String) throws(MathError) {
        var tokens = try Tokens(text, inWords: "_./-:#")
        if tokens.take("{") {
            var names = [try tokens.name()]
            while tokens.take(",") { names.append(try tokens.name()) }
            try tokens.expect("}")
            self.schema = (names[0], names.dropFirst().sorted())
        }
        if tokens.first != nil {
            self.terms = try Logic(&tokens, impliesAnd: true, term: Self.term)
        }
        try tokens.expectEnd()
        self.size = 1 + self.terms.terms.count
    }

    private static func term(_ tokens: inout Tokens) throws(MathError) -> Term {
        func next(of property: String?) throws(MathError) -> Term {
            let token = tokens.first
            let text = try tokens.name()
            return Term(property: property, text: text, isExact: token == .quoted(text))
        }
        let first = try next(of: nil)
        return tokens.take("=") ? try next(of: first.text) : first
    }

    func matches(_ metric: Metric) -> Bool {
        if let (namespace, dimensions) = self.schema {
            guard metric.namespace == namespace, metric.dimensions.map(\.name) == dimensions else {
                return false
            }
        }
        let properties =
            [("Namespace", metric.namespace), ("MetricName", metric.name)]
            + metric.dimensions.map { ($0.name, $0.value) }
        return self.terms.holds { term in
            let texts = properties.filter { term.property == nil || $0.0 == term.property }.map(\.1)
            let names = term.property == nil ? metric.dimensions.map(\.name) : []
            return (texts + names).contains {
                term.isExact ? $0 == term.text : $0.lowercased().has(term.text.lowercased())
            }
        }
    }
}
