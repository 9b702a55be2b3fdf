/// Formats the numbers and lists in the sentence of a cause.
enum CauseText {
    static func duration(_ seconds: Seconds) -> String {
        let milliseconds = Int(seconds * 1_000 + 0.5)
        guard milliseconds >= 1_000 else { return "\(milliseconds) ms" }
        let tenths = (milliseconds + 50) / 100
        return tenths % 10 == 0 ? "\(tenths / 10) s" : "\(tenths / 10).\(tenths % 10) s"
    }

    static func count(_ count: Int, of noun: String) -> String {
        "\(count) \(noun)\(count == 1 ? "" : "s")"
    }

    /// Lists key patterns; the pattern of a number or an ID would read as "everything".
    static func keys(_ patterns: [String]) -> String {
        self.list(patterns.map { $0 == "*" ? "an item" : $0 })
    }

    /// Lists the distinct names, such as `a, b and 3 more`.
    static func list(_ names: [String]) -> String {
        var shown = names.groupedInOrder { $0 }.map { $0[0] }
        if shown.count > 3 { shown = [shown[0], shown[1], "\(shown.count - 2) more"] }
        let last = shown.popLast() ?? ""
        return shown.isEmpty ? last : shown.joined(separator: ", ") + " and " + last
    }
}
