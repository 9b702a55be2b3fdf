import CommandKit
public import JSON

/// All that is known of a node, and what `atoll status` calls it for that.
public struct NodeState: Sendable {
    public var isRunning = true
    /// Stopped in its tracks.
    public var isFrozen = false
    /// What it says of itself; nil when it does not answer.
    public var report: JSONValue?
    /// How far its start is, as the supervisor saw it.
    public var phase: String
    /// Whether its region's catalog has a leader, or had one just now.
    public var hasCatalog = true
    /// Its disk was erased, and it was not seen to hold everything again.
    public var isRefilled = true
    public var filling: RebuildProgress?

    public init(phase: String, report: JSONValue?) {
        self.phase = phase
        self.report = report
    }

    public var text: String {
        guard self.isRunning else { return "dead" }
        guard !self.isFrozen else { return "frozen" }
        guard let report = self.report else { return "silent" }
        // It answers, and to clients only with errors.
        if Self.isStalled(report) { return "disk \(report["disk"]?.string ?? "")" }
        let hasServed = self.phase == "ready"
        guard self.hasCatalog, !hasServed || report["ready"]?.bool == true else {
            return "leaderless"
        }
        let isRefilled = self.isRefilled && self.filling?.refilling ?? 0 == 0
        return hasServed && !isRefilled ? "refilling" : self.phase
    }

    /// Whether a node that says this can write nothing.
    public static func isStalled(_ report: JSONValue) -> Bool {
        ["full", "fails"].contains(report["disk"]?.string)
    }

    /// What the disk of a node that says this has answered; nil while it takes writes.
    public static func stall(_ report: JSONValue?) -> String? { report?["diskError"]?.string }
}
