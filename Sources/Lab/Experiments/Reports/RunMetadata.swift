import Primitives

/// The metadata that identifies a run in its report.
struct RunMetadata: Sendable {
    var atoll: String
    /// Nil for a run on real processes.
    var seed: UInt64?
    var startedAt: String
    /// The command lines that repeat the run.
    var repeatCommands: [String]

    /// `2026-12-22T01:26:59.433Z`.
    static func isoTime(_ nanoseconds: UInt64) -> String {
        TimestampFormat.formatStreamLabel(WallTime(nanoseconds: nanoseconds)) + "Z"
    }
}
