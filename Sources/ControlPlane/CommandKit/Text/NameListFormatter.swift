/// Formats a list of names for use in a sentence.
public enum NameListFormatter {
    /// `a`, `a and b`, `a, b and 7 more`.
    public static func format(_ names: [String], max limit: Int) -> String {
        guard names.count > 1 else { return names.first ?? "" }
        guard names.count > limit else {
            return names.dropLast().joined(separator: ", ") + " and " + names[names.count - 1]
        }
        return names.prefix(limit).joined(separator: ", ") + " and \(names.count - limit) more"
    }
}
