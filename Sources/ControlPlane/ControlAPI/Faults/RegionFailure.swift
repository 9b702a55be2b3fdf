public import JSON

/// How a region, or only its endpoint, fails; all outage faults share these names.
public enum OutageKind: String, JSONEnum {
    /// The region's processes are killed.
    case dead
    /// The region is partitioned from clients and other regions.
    case cut
    /// Connections are refused.
    case reject = "refuse"
    /// Connections are accepted, but no request gets a response.
    case silent
    /// Every request gets an error.
    case errors
    /// Every response is delayed.
    case slow
}

/// How the active faults make a region fail its clients.
public struct RegionFailure: ControlAPIMessage, Equatable {
    public var shape = OutageKind.errors
    /// Whether only selected requests fail.
    public var isPartial = false
    /// The HTTP status or the name of the error, for the shape `errors`.
    @OmitIfNil public var error: String?

    public init() {}

    public init(_ shape: OutageKind, isPartial: Bool = false, error: String? = nil) {
        (self.shape, self.isPartial, self.error) = (shape, isPartial, error)
    }

    /// Whether no request succeeds.
    public var isTotal: Bool { !self.isPartial && self.shape != .slow }

    /// The words that follow a region's name in a list: `silent`, `returns error 503`.
    public var text: String {
        guard !self.isPartial else { return "fails some requests" }
        return switch self.shape {
        case .dead: "down"
        case .cut: "cut off"
        case .reject: "refuses connections"
        case .silent: "silent"
        case .errors: self.error.map { "returns error \($0)" } ?? "returns errors"
        case .slow: "slow"
        }
    }
}

// The status and the timeline also keep the phrase by which earlier releases reported a failure.
extension RegionFailure {
    private static let errorPrefix = "answers "

    /// The value of the released members `outage` and `outages`.
    public var releasedPhrase: String {
        guard !self.isPartial else { return "fails some requests" }
        return switch self.shape {
        case .dead, .reject: "refuses connections"
        case .cut, .silent: "never answers"
        case .errors: Self.errorPrefix + (self.error ?? "")
        case .slow: "answers late"
        }
    }

    /// Reads the phrase of an earlier release; no other code may interpret one.
    ///
    /// A phrase cannot distinguish `dead` from `refuse`, or `cut` from `silent`. Simulations wrote
    /// the name of the shape.
    public init(releasedPhrase phrase: String) {
        let known = [Self(.reject), Self(.silent), Self(.slow), Self(.errors, isPartial: true)]
        if let failure = known.first(where: { $0.releasedPhrase == phrase }) {
            self = failure
        } else if phrase.hasPrefix(Self.errorPrefix) {
            self.init(.errors, error: String(phrase.dropFirst(Self.errorPrefix.count)))
        } else {
            self.init(OutageKind(rawValue: phrase) ?? .errors)
        }
    }
}
