/// What DAX costs in a region, against the reads that it answers or could answer.
///
/// Reads are priced as on demand: capacity that is provisioned costs the same until it is lowered.
public struct CacheBill: Sendable {
    /// The smallest that the service has.
    public static let nodeType = "dax.t3.small"
    /// The fewest that the service advises for production.
    private static let assumedNodes = 3

    public let region: String
    /// The region has no DAX.
    public let isAssumed: Bool
    public let nodes: Int
    public let cost: Amount
    /// Read units a second that hits have answered, and what they would have cost.
    public let hitUnits: Double
    public let saved: Amount
    /// Likewise with the reads that tables have answered, strong ones too: no cache saves more.
    public let readUnits: Double
    public let savedAtMost: Amount
    /// Hits of so many read units a second pay for the nodes; nil where a price is missing.
    public let paysFrom: Double?

    /// The same as a share of all read units; above one no hit rate is enough.
    public var paysFromShare: Double? {
        self.readUnits > 0 ? self.paysFrom.map { $0 / self.readUnits } : nil
    }

    init(in region: String, _ observation: Observation, _ month: Month) {
        let uses = observation.uses.filter { $0.resource.name.region == region }
        let clusters = observation.caches.filter { $0.region == region }
        func price(_ rate: Double, _ tableClass: StorageClass) -> Amount {
            month.prices.cost(of: rate * Month.seconds / 1e6, .reads, tableClass, in: region)
        }
        func all(_ use: Observation.Use) -> Double {
            month.cached(of: use) + month.average(of: use).reads
        }
        let nodes = clusters.isEmpty ? Self.assumedNodes : clusters.reduce(0) { $0 + $1.nodes }
        let cost = month.prices.cost(of: Double(nodes) * Month.hours, .cacheNode, in: region)
        let units = uses.reduce(0) { $0 + all($1) }
        var saved = uses.sum { price(month.cached(of: $0), $0.resource.tableClass) }
        var most = uses.sum { price(all($0), $0.resource.tableClass) }
        (saved.isUncounted, most.isUncounted) = (observation.isBlank, observation.isBlank)
        // In the observed mix of table classes, if there is one.
        let (worth, rate) = units > 0 ? (most, units) : (price(1, .standard), 1)
        self.region = region
        self.isAssumed = clusters.isEmpty
        self.nodes = nodes
        self.cost = cost
        self.hitUnits = uses.reduce(0) { $0 + month.cached(of: $1) }
        self.saved = saved
        self.readUnits = units
        self.savedAtMost = most
        self.paysFrom =
            (cost + worth).isWhole && worth.dollars > 0 ? rate * cost.dollars / worth.dollars : nil
    }
}
