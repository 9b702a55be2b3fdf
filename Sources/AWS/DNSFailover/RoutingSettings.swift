public import Primitives

/// How a global endpoint watches its regions and chooses among them.
///
/// The defaults are those of Route 53.
public struct RoutingSettings: Equatable, Sendable {
    public enum Policy: String, CaseIterable, Sendable {
        /// The region with the shortest round trip from where the client is.
        case latency
        /// The first region of an order.
        case failover
        /// A region by chance, as often as its weight says.
        case weighted
    }

    public var policy = Policy.failover
    /// Between two health checks of a region.
    public var interval: Nanoseconds = .seconds(30)
    /// A check without an answer by then has failed; at most the interval, so that none overlap.
    public var timeout: Nanoseconds = .seconds(2)
    /// So many checks in a row change what a region is called, either way.
    public var threshold = 3
    /// A check is a strongly consistent read of it; without one any node's answer will do.
    public var table: String?
    /// How long a resolver keeps an answer; whole seconds, as DNS has them.
    public var timeToLive: Nanoseconds = .seconds(60)
    /// How long it keeps an empty one.
    public var negativeTimeToLive: Nanoseconds = .seconds(60)
    /// Of `failover`; regions that it does not name follow by rank.
    public var order: [String] = []
    /// Of `weighted`; a region that it does not name has 1.
    public var weights: [String: Int] = [:]

    public init() {}

    public func weight(of region: String) -> Int { self.weights[region] ?? 1 }
}

/// A region as a global endpoint knows it.
public struct RoutedRegion: Equatable, Sendable {
    public var name: String
    public var rank: Int
    /// From here to other regions, by their names.
    public var roundTrips: [String: Nanoseconds]

    public init(name: String, rank: Int, roundTrips: [String: Nanoseconds] = [:]) {
        self.name = name
        self.rank = rank
        self.roundTrips = roundTrips
    }

    /// 127.0.53.1 for the first region: an answer of DNS has no port, so each needs an address.
    public var address: [UInt8] {
        [127, 0, UInt8(53 + (self.rank + 1) / 256), UInt8((self.rank + 1) % 256)]
    }

    public var addressText: String { self.address.map { "\($0)" }.joined(separator: ".") }
}

/// A name that clients look up.
public enum RouteName: Equatable, Sendable {
    /// Leads to the region that the policy chooses.
    case global
    case regional(String)

    /// `.test` is reserved (RFC 6761): nobody else answers for it.
    public static let zone = "atoll.test"

    public var text: String {
        switch self {
        case .global: "dynamodb.global." + Self.zone
        case .regional(let region): "dynamodb.\(region)." + Self.zone
        }
    }
}
