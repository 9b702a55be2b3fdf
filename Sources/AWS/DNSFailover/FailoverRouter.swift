public import Primitives

/// Resolves a global name to a region, based on health checks, routing controls and a policy.
///
/// The host checks every region at the configured interval and reports the results. Like Route 53,
/// it fails open: if no region is healthy, all count as healthy, because a wrong response is no
/// worse than none.
public struct FailoverRouter: Sendable {
    struct RegionState: Sendable {
        var region: RoutingTargetRegion
        var health: RegionHealth
        var isOn = true
        var hasEmptyRecord = false
        /// The regions that the name server returns to clients in this region.
        var advertised: [String] = []
        /// The region to which the proxy last sent a request from this region.
        var sentTo: String?

        var name: String { self.region.name }
    }

    public static let eventsMax = 256

    public private(set) var settings: RoutingSettings
    /// The regions, ordered by rank.
    private(set) var members: [RegionState] = []
    /// The most recent events, oldest first.
    public private(set) var events: [RouteEvent] = []
    /// The proxy's DNS cache.
    private(set) var resolver = CachingResolver()
    private var random: SplitMix64

    public init(
        _ settings: RoutingSettings,
        regions: [RoutingTargetRegion],
        seed: UInt64,
        now: Instant
    ) {
        self.settings = settings
        self.random = SplitMix64(seed: seed)
        self.reconfigure(settings, regions: regions, now: now)
        self.events = []
    }

    public var regions: [RoutingTargetRegion] { self.members.map(\.region) }

    // MARK: Updates

    /// Applies new settings and regions, keeping the state of the regions that remain.
    public mutating func reconfigure(
        _ settings: RoutingSettings,
        regions: [RoutingTargetRegion],
        now: Instant
    ) {
        precondition(!regions.isEmpty, "a router needs a region")
        self.settings = settings
        self.members = regions.map { region in
            var member =
                self.regionState(named: region.name)
                ?? RegionState(region: region, health: RegionHealth(since: now))
            member.region = region
            return member
        }
        self.resolver.cache.removeAll { cached in
            cached.region.map { name in !regions.contains { $0.name == name } } ?? false
        }
        self.updateAdvertisedRegions(now: now)
    }

    /// Records a health check.
    ///
    /// A checker resolves the region's name each time, so every check fails while that record is
    /// empty.
    public mutating func recordHealthCheck(_ region: String, passed: Bool, now: Instant) {
        let threshold = self.settings.threshold
        self.updateRegion(region, now: now) {
            let passed = passed && !$0.hasEmptyRecord
            return $0.health.recordCheck(passed: passed, threshold: threshold, now: now)
        }
    }

    public mutating func setRoutingControl(_ region: String, isOn: Bool, now: Instant) {
        self.updateRegion(region, now: now) { member in
            defer { member.isOn = isOn }
            return member.isOn == isOn ? [] : [isOn ? .switchedOn : .switchedOff]
        }
    }

    /// Switches the listed regions off and all others on.
    public mutating func setRoutingControls(off: [String], now: Instant) {
        // Turn controls on before turning others off, or the events could show all of them off.
        for name in self.members.map(\.name) where !off.contains(name) {
            self.setRoutingControl(name, isOn: true, now: now)
        }
        for name in off { self.setRoutingControl(name, isOn: false, now: now) }
    }

    public mutating func setDNSRecord(of region: String, isEmpty: Bool, now: Instant) {
        self.updateRegion(region, now: now) { member in
            defer { member.hasEmptyRecord = isEmpty }
            return member.hasEmptyRecord == isEmpty
                ? [] : [isEmpty ? .recordEmptied : .recordRestored]
        }
    }

    /// Updates a region and logs the resulting events, ignoring regions that have been removed.
    private mutating func updateRegion(
        _ region: String,
        now: Instant,
        _ body: (inout RegionState) -> [RouteEvent.Kind]
    ) {
        guard let index = self.members.firstIndex(where: { $0.name == region }) else { return }
        let kinds = body(&self.members[index])
        for kind in kinds { self.logEvent(RouteEvent(at: now, kind, region)) }
        if !kinds.isEmpty { self.updateAdvertisedRegions(now: now) }
    }

    // MARK: Queries

    public func isHealthy(_ region: String) -> Bool {
        self.regionState(named: region)?.health.isHealthy == true
    }

    public func isOn(_ region: String) -> Bool { self.regionState(named: region)?.isOn == true }

    /// Returns the regions that the name server offers to a location, which need not be a target.
    public func advertisedRegions(to location: RoutingTargetRegion) -> [String] {
        self.candidateRegions(from: location.name, roundTrips: location.roundTrips).map(\.name)
    }

    /// Whether a connection that reached its region at `time` must still send its requests there.
    public func keepsConnection(since time: Instant, now: Instant) -> Bool {
        self.settings.keepAlive.map { now < time + $0 } ?? false
    }

    /// Resolves a name for a client in `origin`, or returns nil for an empty response.
    ///
    /// The global name is an alias of the chosen region's name, so it is empty if that record is.
    public mutating func resolve(_ name: EndpointDNSName, from origin: String) -> String? {
        let member: RegionState? =
            switch name {
            case .global: self.pickByWeight(among: self.candidateRegions(from: origin))
            case .regional(let region): self.regionState(named: region)
            }
        return member?.hasEmptyRecord == false ? member?.name : nil
    }

    /// Whether a region's own name has an address for a client in `origin`, given its DNS cache.
    public mutating func hasAddress(_ region: String, from origin: String, now: Instant) -> Bool {
        self.resolveThroughCache(.regional(region), from: origin, now: now) != nil
    }

    private mutating func resolveThroughCache(
        _ name: EndpointDNSName,
        from origin: String,
        now: Instant
    ) -> String? {
        var resolver = self.resolver
        defer { self.resolver = resolver }
        return resolver.resolve(name, from: origin, using: &self, now: now)
    }

    /// Returns the region to which the proxy sends a request, according to its DNS cache.
    ///
    /// If the record is empty, an established connection keeps its region and a new one gets nil.
    public mutating func chooseRegion(from origin: String, connectedTo: String?, now: Instant)
        -> String?
    {
        guard let region = self.resolveThroughCache(.global, from: origin, now: now) else {
            return connectedTo
        }
        guard let index = self.members.firstIndex(where: { $0.name == origin }) else {
            return region
        }
        // Clients alternate between weighted regions constantly, so do not log that.
        if let former = self.members[index].sentTo, former != region,
            !self.members[index].advertised.contains(former)
        {
            self.logEvent(RouteEvent(at: now, .redirected, region, origin: origin))
        }
        self.members[index].sentTo = region
        return region
    }

    private func regionState(named name: String) -> RegionState? {
        self.members.first { $0.name == name }
    }

    // MARK: Policies

    /// The regions that the policy may choose for a client: one, unless they are weighted.
    private func candidateRegions(from origin: String, roundTrips: [String: Nanoseconds]? = nil)
        -> [RegionState]
    {
        let fit = self.members.matchingOrAllIfNone(\.isOn).matchingOrAllIfNone(\.health.isHealthy)
        let order = self.settings.order
        let trips = roundTrips ?? self.regionState(named: origin)?.region.roundTrips ?? [:]
        switch self.settings.policy {
        case .latency:
            return fit.keepingOnlyMinimum { $0.name == origin ? 0 : (trips[$0.name] ?? 0) + 1 }
        case .failover:
            return fit.keepingOnlyMinimum { order.firstIndex(of: $0.name) ?? order.count }
        case .weighted: return fit.matchingOrAllIfNone { self.settings.weight(of: $0.name) > 0 }
        }
    }

    private mutating func pickByWeight(among choices: [RegionState]) -> RegionState? {
        guard choices.count > 1 else { return choices.first }
        // If all weights are 0, the regions are equally likely.
        let weights = choices.map { UInt64(max(1, self.settings.weight(of: $0.name))) }
        var lot = self.random.next(below: weights.reduce(0, +))
        for (choice, weight) in zip(choices, weights) {
            if lot < weight { return choice }
            lot -= weight
        }
        preconditionFailure("the random draw is below the sum of the weights")
    }

    // MARK: Events

    /// Removes and returns the events, for a host that keeps more than ``eventsMax``.
    public mutating func takeEvents() -> [RouteEvent] {
        defer { self.events = [] }
        return self.events
    }

    private mutating func updateAdvertisedRegions(now: Instant) {
        let dependsOnOrigin = self.settings.policy == .latency
        for index in self.members.indices {
            let origin = self.members[index].name
            let advertised = self.candidateRegions(from: origin).filter { !$0.hasEmptyRecord }.map(
                \.name
            )
            guard advertised != self.members[index].advertised else { continue }
            self.members[index].advertised = advertised
            guard dependsOnOrigin || index == 0 else { continue }
            let regions = advertised.joined(separator: ", ")
            self.logEvent(
                RouteEvent(
                    at: now,
                    .responseChanged,
                    regions,
                    origin: dependsOnOrigin ? origin : nil
                )
            )
        }
    }

    private mutating func logEvent(_ event: RouteEvent) {
        if self.events.count == Self.eventsMax { self.events.removeFirst() }
        self.events.append(event)
    }
}

extension [FailoverRouter.RegionState] {
    /// Returns the members that satisfy a predicate, or all members if none does.
    fileprivate func matchingOrAllIfNone(_ holds: (Element) -> Bool) -> Self {
        self.contains(where: holds) ? self.filter(holds) : self
    }

    /// Returns the first member with the lowest cost.
    fileprivate func keepingOnlyMinimum<Cost: Comparable>(_ cost: (Element) -> Cost) -> Self {
        self.min { cost($0) < cost($1) }.map { [$0] } ?? []
    }
}
