public import DNSFailover
public import Primitives

/// The customers of a router, each with a location and a DNS cache.
///
/// Each cache is refreshed once per TTL, as a shared resolver's is, and at its own moment. After a
/// DNS change, both regions therefore serve for one TTL, however rarely a customer calls. Nothing
/// depends on chance: weights and calls are dealt out evenly.
public struct CustomerPopulation: Sendable {
    public struct Customer: Sendable {
        /// The index in ``locations``.
        public let location: Int
        /// The cached DNS response.
        public fileprivate(set) var region = ""
        /// The time since which the cache has held ``region``.
        public fileprivate(set) var routedSince: Nanoseconds = 0
        /// The response that the next refresh will get.
        fileprivate var advertised = ""
        fileprivate var refreshAt: Nanoseconds = 0
    }

    public let locations: [RoutingTargetRegion]
    /// The regions that DNS offers to each location.
    private(set) var advertised: [[String]] = []
    /// Neighbors are in different locations, and then in different weighted regions.
    private var customers: [Customer]
    private let settings: RoutingSettings
    private let regionCount: Int
    /// The caches are empty until the first call.
    private var hasStarted = false

    public init(count: Int, locations: [RoutingTargetRegion], router: FailoverRouter) {
        precondition(count >= locations.count, "every location has a customer")
        self.locations = locations
        self.settings = router.settings
        self.regionCount = router.regions.count
        self.customers = (0..<count).map { Customer(location: $0 % locations.count) }
        self.follow(router, now: 0)
    }

    /// Takes the router's current DNS responses.
    ///
    /// Call it after every change of the router.
    public mutating func follow(_ router: FailoverRouter, now: Nanoseconds) {
        let advertised = self.locations.map(router.advertisedRegions)
        guard advertised != self.advertised else { return }
        self.advertised = advertised
        for (location, regions) in advertised.enumerated() {
            // Smooth weighted round robin gives every prefix of the customers the right shares.
            let weights = regions.map { max(1, self.settings.weight(of: $0)) }
            var credits = weights.map { _ in 0 }
            for index in stride(from: location, to: self.customers.count, by: self.locations.count)
            {
                credits = zip(credits, weights).map { $0 + $1 }
                let next = credits.indices.max { credits[$0] < credits[$1] } ?? 0
                credits[next] -= weights.reduce(0, +)
                self.refresh(index, now: now)
                self.customers[index].advertised = regions[next]
            }
        }
    }

    /// Returns the customer of a client's `number`th connection, in one location or in any.
    ///
    /// Each round reaches every location and weighted region once. Its order varies, so that a
    /// client that alternates between reads and writes does not write in only one region.
    public func deal(_ number: Int, in location: Int? = nil) -> Int {
        let spread = self.settings.policy == .weighted ? self.regionCount : 1
        let size = (location == nil ? self.locations.count : 1) * spread
        var order = SplitMix64(seed: UInt64(number / size))
        let position = number / size * size + (number + Int(order.next(below: UInt64(size)))) % size
        guard let location else { return position % self.customers.count }
        return position % (self.customers.count / self.locations.count) * self.locations.count
            + location
    }

    /// Returns a customer who makes a call.
    public mutating func resolve(_ index: Int, now: Nanoseconds) -> Customer {
        if !self.hasStarted {
            for other in self.customers.indices {
                // Multiples of the golden ratio spread any run of customers evenly over the TTL.
                let age = (Double(other) * 0.618_033_988_75).truncatingRemainder(dividingBy: 1)
                self.refresh(other, now: now)
                self.customers[other].refreshAt =
                    now + Nanoseconds((1 - age) * Double(self.settings.timeToLive))
            }
            self.hasStarted = true
        }
        self.refresh(index, now: now)
        return self.customers[index]
    }

    /// Returns the regions in the caches, starting with one that customers are still leaving.
    mutating func cachedRegions(now: Nanoseconds) -> [String] {
        var regions: [String] = []
        for index in self.customers.indices {
            self.refresh(index, now: now)
            let customer = self.customers[index]
            guard !regions.contains(customer.region) else { continue }
            let isLeaving = customer.location == 0 && customer.region != customer.advertised
            regions.insert(customer.region, at: isLeaving ? 0 : regions.count)
        }
        return regions
    }

    private mutating func refresh(_ index: Int, now: Nanoseconds) {
        var customer = self.customers[index]
        guard customer.refreshAt <= now else { return }
        if customer.region != customer.advertised {
            customer.region = customer.advertised
            customer.routedSince = customer.refreshAt
        }
        if self.hasStarted {
            let ttl = self.settings.timeToLive
            customer.refreshAt = ttl == 0 ? now : now + ttl - (now - customer.refreshAt) % ttl
        }
        self.customers[index] = customer
    }
}
