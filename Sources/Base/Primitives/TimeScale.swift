/// How many times as fast as on the service the rules of hours and days run.
///
/// No clock runs faster: leases, elections, round trips and stamps stay as they are. Only the spans
/// that ``LongRule`` names are divided.
public struct TimeScale: Hashable, Sendable {
    public let factor: UInt64

    public static let real = TimeScale(unchecked: 1)
    public static let factors: ClosedRange<UInt64> = 1...1_000_000
    /// What may be written, for messages.
    public static let allowed = "real, or a whole factor from x1 to x1000000"

    /// Nothing is shorter than a node's round over its tables.
    private static let spanMin: Nanoseconds = .milliseconds(100)
    private static let hour: Nanoseconds = .seconds(3_600)

    private init(unchecked factor: UInt64) { self.factor = factor }

    public init?(factor: UInt64) {
        guard Self.factors.contains(factor) else { return nil }
        self.factor = factor
    }

    /// Reads `real`, `×1000`, `x1000` or `1000`.
    public init?(_ text: String) {
        let number = text == "real" ? "1" : text.dropFirst(["×", "x"].contains(text.first) ? 1 : 0)
        guard number.allSatisfy(\.isNumber), let factor = UInt64(number) else { return nil }
        self.init(factor: factor)
    }

    /// `real`, or `×1000`.
    public var text: String { self == .real ? "real" : "×\(self.factor)" }

    /// How long a rule takes here.
    public func span(of rule: LongRule) -> Nanoseconds {
        max(rule.span / self.factor, Self.spanMin)
    }

    /// How long a time takes here that somebody wrote: from an hour on it is the service's.
    public func span(written: Nanoseconds) -> Nanoseconds {
        written < Self.hour ? written : written / self.factor
    }

    /// What a span here stands for on the service.
    public func onService(_ span: Nanoseconds) -> Nanoseconds {
        let (product, overflows) = span.multipliedReportingOverflow(by: self.factor)
        return overflows ? .max : product
    }
}

/// All that ``TimeScale`` shortens.
public enum LongRule: Sendable {
    /// A replica without its permission becomes a table of its own.
    case denial
    /// One of a strong table is lost.
    case strongDenial
    /// Tombstones of global tables are kept at least this long: a clock that is behind by less
    /// cannot stamp a write as older than one that is gone.
    case tombstoneAge
    /// How often a partition's tombstones are gone through; each pass goes in slices.
    case tombstoneSweep
    case shardAge, streamRetention
    /// The longest that an expired item waits for its deletion.
    case expiry
    /// The windows in which only so many changes of a table's setting are taken.
    case timeToLiveChanges, billingChanges, classChanges
    /// From the loss of its key of KMS until a table refuses, until its status says so, and until
    /// it is archived.
    case keyCache, keyNotice, keyArchival

    /// On the service.
    public var span: Nanoseconds {
        switch self {
        case .keyCache: .seconds(300)
        case .tombstoneSweep: .seconds(600)
        case .keyNotice: .seconds(1_800)
        case .timeToLiveChanges: .seconds(3_600)
        case .shardAge: .seconds(4 * 3_600)
        case .denial: .seconds(20 * 3_600)
        case .tombstoneAge, .streamRetention, .billingChanges: .seconds(86_400)
        case .expiry: .seconds(2 * 86_400)
        case .strongDenial, .keyArchival: .seconds(7 * 86_400)
        case .classChanges: .seconds(30 * 86_400)
        }
    }
}
