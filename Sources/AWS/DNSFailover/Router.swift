public import Primitives

/// Decides where a global name leads: by health checks, switches and a policy.
///
/// Its host checks every region at the interval of the settings, and tells what came of it. As on
/// Route 53 it fails open: where no region is healthy, all count as healthy, since a wrong answer
/// is no worse than none.
public struct Router: Sendable {
    struct Member: Sendable {
        var region: RoutedRegion
        var health: RegionHealth
        var isOn = true
        var hasEmptyRecord = false
        /// What the name server says to clients that are here.
        var answered: [String] = []
        /// Where the proxy sent the latest request of such a client.
        var sentTo: String?

        var name: String { self.region.name }
    }

    public static let eventsMax = 256

    public private(set) var settings: RoutingSettings
    /// By rank.
    private(set) var members: [Member] = []
    /// The latest, the oldest first.
    public private(set) var events: [RouteEvent] = []
    /// The proxy's.
    private(set) var resolver = Resolver()
    private var chance: SplitMix64

    public init(_ settings: RoutingSettings, regions: [RoutedRegion], seed: UInt64, now: Instant) {
        self.settings = settings
        self.chance = SplitMix64(seed: seed)
        self.follow(settings, regions: regions, now: now)
        self.events = []
    }

    public var regions: [RoutedRegion] { self.members.map(\.region) }

    // MARK: What it is told

    /// Goes on with other settings or regions; what is known of those that stay is kept.
    public mutating func follow(_ settings: RoutingSettings, regions: [RoutedRegion], now: Instant)
    {
        precondition(!regions.isEmpty, "a router needs a region")
        self.settings = settings
        self.members = regions.map { region in
            var member =
                self.member(region.name) ?? Member(region: region, health: RegionHealth(since: now))
            member.region = region
            return member
        }
        self.resolver.held.removeAll { held in
            held.region.map { name in !regions.contains { $0.name == name } } ?? false
        }
        self.noteAnswers(now: now)
    }

    /// Counts a health check.
    ///
    /// A checker looks the region's name up each time, so that none passes while that is empty.
    public mutating func checked(_ region: String, passed: Bool, now: Instant) {
        let threshold = self.settings.threshold
        self.change(region, now: now) {
            let passed = passed && !$0.hasEmptyRecord
            return $0.health.checked(passed: passed, threshold: threshold, now: now)
        }
    }

    public mutating func set(_ region: String, isOn: Bool, now: Instant) {
        self.change(region, now: now) { member in
            defer { member.isOn = isOn }
            return member.isOn == isOn ? [] : [isOn ? .switchedOn : .switchedOff]
        }
    }

    public mutating func set(_ region: String, hasEmptyRecord isEmpty: Bool, now: Instant) {
        self.change(region, now: now) { member in
            defer { member.hasEmptyRecord = isEmpty }
            return member.hasEmptyRecord == isEmpty
                ? [] : [isEmpty ? .recordEmptied : .recordRestored]
        }
    }

    /// News of a region that has left are ignored.
    private mutating func change(
        _ region: String,
        now: Instant,
        _ body: (inout Member) -> [RouteEvent.Kind]
    ) {
        guard let index = self.members.firstIndex(where: { $0.name == region }) else { return }
        let news = body(&self.members[index])
        for kind in news { self.note(RouteEvent(at: now, kind, region)) }
        if !news.isEmpty { self.noteAnswers(now: now) }
    }

    // MARK: What it is asked

    /// What the name server says to a client in a region; nil is an empty answer.
    ///
    /// The global name is an alias of the chosen region's name, and empty where that is.
    public mutating func answer(_ name: RouteName, from origin: String) -> String? {
        let member: Member? =
            switch name {
            case .global: self.draw(among: self.choices(from: origin))
            case .regional(let region): self.member(region)
            }
        return member?.hasEmptyRecord == false ? member?.name : nil
    }

    /// Where the proxy sends a request, by the answer that it holds; nil when nowhere.
    ///
    /// A connection that has a region already needs no name, and goes on while that is empty.
    public mutating func route(from origin: String, connectedTo: String?, now: Instant) -> String? {
        var resolver = self.resolver
        let resolved = resolver.resolve(.global, from: origin, asking: &self, now: now)
        self.resolver = resolver
        guard let region = resolved else { return connectedTo }
        guard let index = self.members.firstIndex(where: { $0.name == origin }) else {
            return region
        }
        // Between weighted regions clients go to and fro all the time, which is no news.
        if let former = self.members[index].sentTo, former != region,
            !self.members[index].answered.contains(former)
        {
            self.note(RouteEvent(at: now, .redirected, region, origin: origin))
        }
        self.members[index].sentTo = region
        return region
    }

    private func member(_ name: String) -> Member? { self.members.first { $0.name == name } }

    // MARK: Policies

    /// The regions that the policy may choose for a client: one, unless they are weighted.
    private func choices(from origin: String) -> [Member] {
        let fit = self.members.preferring(\.isOn).preferring(\.health.isHealthy)
        let (order, trips) = (self.settings.order, self.member(origin)?.region.roundTrips ?? [:])
        switch self.settings.policy {
        case .latency: return fit.least { $0.name == origin ? 0 : (trips[$0.name] ?? 0) + 1 }
        case .failover: return fit.least { order.firstIndex(of: $0.name) ?? order.count }
        case .weighted: return fit.preferring { self.settings.weight(of: $0.name) > 0 }
        }
    }

    private mutating func draw(among choices: [Member]) -> Member? {
        guard choices.count > 1 else { return choices.first }
        // Where all have the weight 0, they are drawn alike.
        let weights = choices.map { UInt64(max(1, self.settings.weight(of: $0.name))) }
        var lot = self.chance.below(weights.reduce(0, +))
        for (choice, weight) in zip(choices, weights) {
            if lot < weight { return choice }
            lot -= weight
        }
        preconditionFailure("a lot is below the sum of the weights")
    }

    // MARK: Events

    private mutating func noteAnswers(now: Instant) {
        let dependsOnOrigin = self.settings.policy == .latency
        for index in self.members.indices {
            let origin = self.members[index].name
            let answered = self.choices(from: origin).filter { !$0.hasEmptyRecord }.map(\.name)
            guard answered != self.members[index].answered else { continue }
            self.members[index].answered = answered
            guard dependsOnOrigin || index == 0 else { continue }
            let regions = answered.joined(separator: ", ")
            self.note(
                RouteEvent(at: now, .answerChanged, regions, origin: dependsOnOrigin ? origin : nil)
            )
        }
    }

    private mutating func note(_ event: RouteEvent) {
        if self.events.count == Self.eventsMax { self.events.removeFirst() }
        self.events.append(event)
    }
}

extension [Router.Member] {
    /// Those of which something holds; all, if it holds of none.
    fileprivate func preferring(_ holds: (Element) -> Bool) -> Self {
        self.contains(where: holds) ? self.filter(holds) : self
    }

    /// The first of those with the least cost.
    fileprivate func least<Cost: Comparable>(_ cost: (Element) -> Cost) -> Self {
        self.min { cost($0) < cost($1) }.map { [$0] } ?? []
    }
}
