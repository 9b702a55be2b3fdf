import Primitives

/// Keeps answers for their time to live, also empty ones, as the resolver of a client does.
struct Resolver: Sendable {
    struct Held: Sendable {
        var name: RouteName
        var origin: String
        /// Nil for an empty answer.
        var region: String?
        var until: Instant
    }

    /// One for each name and origin that was asked for.
    var held: [Held] = []

    /// The region that a name leads to for a client; nil while the answer is empty.
    mutating func resolve(
        _ name: RouteName,
        from origin: String,
        asking router: inout Router,
        now: Instant
    ) -> String? {
        if let held = self.answer(name, from: origin, now: now) { return held.region }
        let region = router.answer(name, from: origin)
        let span = region == nil ? router.settings.negativeTimeToLive : router.settings.timeToLive
        self.held.removeAll { $0.until <= now }
        self.held.append(Held(name: name, origin: origin, region: region, until: now + span))
        return region
    }

    func answer(_ name: RouteName, from origin: String, now: Instant) -> Held? {
        self.held.first { now < $0.until && $0.name == name && $0.origin == origin }
    }
}
