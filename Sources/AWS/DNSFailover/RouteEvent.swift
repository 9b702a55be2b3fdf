public import Primitives

/// An event in a DNS failover or failback.
public struct RouteEvent: Equatable, Sendable {
    public enum Kind: String, CaseIterable, Sendable {
        /// The first failed check in a row of a healthy region.
        case checkFailed = "check-failed"
        case unhealthy
        /// The first passed check in a row of an unhealthy region.
        case checkPassed = "check-passed"
        case healthy
        case switchedOff = "switched-off"
        case switchedOn = "switched-on"
        case recordEmptied = "record-emptied"
        case recordRestored = "record-restored"
        /// The name server's response for the global name has changed.
        case responseChanged = "answer-changed"
        /// The proxy has sent its first request to the new region.
        case redirected
    }

    public var at: Instant
    public var kind: Kind
    /// The region; a changed response lists weighted regions with commas, and may be empty.
    public var region: String
    /// The region of the affected clients, or nil for all clients.
    public var origin: String?

    public init(at: Instant, _ kind: Kind, _ region: String, origin: String? = nil) {
        self.at = at
        self.kind = kind
        self.region = region
        self.origin = origin
    }
}
