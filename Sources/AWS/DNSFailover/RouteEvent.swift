public import Primitives

/// A step on the way from an outage to clients that are served elsewhere, or back.
public struct RouteEvent: Equatable, Sendable {
    public enum Kind: String, CaseIterable, Sendable {
        /// The first of a run, while the region is called healthy.
        case checkFailed = "check-failed"
        case unhealthy
        /// The first of a run, while the region is called unhealthy.
        case checkPassed = "check-passed"
        case healthy
        case switchedOff = "switched-off"
        case switchedOn = "switched-on"
        case recordEmptied = "record-emptied"
        case recordRestored = "record-restored"
        /// The name server says something else of the global name.
        case answerChanged = "answer-changed"
        /// The proxy has sent its first request to the new region.
        case redirected
    }

    public var at: Instant
    public var kind: Kind
    /// Of a changed answer: several with commas where they are weighted, none for an empty one.
    public var region: String
    /// Where the clients are whom it concerns; nil for all.
    public var origin: String?

    public init(at: Instant, _ kind: Kind, _ region: String, origin: String? = nil) {
        self.at = at
        self.kind = kind
        self.region = region
        self.origin = origin
    }
}
