/// What steps on tables took, and found in them: what a history cannot tell.
public struct Findings: Sendable {
    /// The table that clients use at the end, after others of the same items.
    public struct Move: Sendable {
        public var table: String
        public var former: Set<String>
        /// The names of the writes that its items hold; nil until it has been read at the end.
        public var held: Set<String>?

        public init(to table: String, from former: Set<String>, held: Set<String>? = nil) {
            self.table = table
            self.former = former
            self.held = held
        }
    }

    /// How the names of bad writes begin.
    public static let badWrite = "spoilt#"

    public var move: Move?
    /// When the long rule that was watched took effect.
    public var watched = Reading.unknown("no watch step completed")
    private var worst: [Figure: UInt64] = [:]

    public init() {}

    /// Of several values the greatest counts.
    public mutating func note(_ figure: Figure, _ value: UInt64) {
        self.worst[figure] = max(self.worst[figure] ?? 0, value)
    }

    subscript(figure: Figure) -> Reading? { self.worst[figure].map { .known($0) } }
}
