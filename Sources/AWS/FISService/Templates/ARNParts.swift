/// The parts of an ARN that matter here; its account never does.
public struct ARNParts: Equatable, Sendable {
    /// Nil where it has none, or a placeholder.
    public let region: String?
    /// Of the table, the alarm or the document; nil where it is a placeholder.
    public let name: String?

    /// Reads `arn:aws:dynamodb:REGION:ACCOUNT:table/NAME`, or `…:alarm:NAME`.
    public init?(_ arn: String) {
        let parts = arn.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        guard parts.count == 6, parts[0] == "arn" else { return nil }
        self.region = Self.filled(String(parts[3]))
        self.name = Self.filled(String(parts[5].drop { $0 != "/" && $0 != ":" }.dropFirst()))
    }

    /// Nil for what public templates leave to their users: `<YOUR REGION>`, `{{region}}`.
    static func filled(_ text: String?) -> String? {
        guard let text, let first = text.first, !"<{$".contains(first) else { return nil }
        return text
    }
}
