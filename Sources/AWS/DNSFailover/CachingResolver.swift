import Primitives

/// Caches DNS responses, including empty ones, for their TTL, like a client's resolver.
struct CachingResolver: Sendable {
    struct CachedRecord: Sendable {
        var name: EndpointDNSName
        var origin: String
        /// The resolved region, or nil for an empty response.
        var region: String?
        var until: Instant
    }

    /// One record for each queried pair of name and origin.
    var cache: [CachedRecord] = []

    /// Returns the region that a name resolves to for a client, or nil if the response is empty.
    mutating func resolve(
        _ name: EndpointDNSName,
        from origin: String,
        using router: inout FailoverRouter,
        now: Instant
    ) -> String? {
        if let cached = self.cachedRecord(name, from: origin, now: now) { return cached.region }
        let region = router.resolve(name, from: origin)
        let span = region == nil ? router.settings.negativeTimeToLive : router.settings.timeToLive
        self.cache.removeAll { $0.until <= now }
        self.cache.append(
            CachedRecord(name: name, origin: origin, region: region, until: now + span)
        )
        return region
    }

    func cachedRecord(_ name: EndpointDNSName, from origin: String, now: Instant) -> CachedRecord? {
        self.cache.first { now < $0.until && $0.name == name && $0.origin == origin }
    }
}
