public import JSON
public import Primitives

extension FailoverRouter {
    /// Returns the state that `atoll route` shows, with times in nanoseconds on the clock of `now`.
    public func json(now: Instant) -> JSONValue {
        let settings = self.settings
        return [
            "name": .string(RouteName.global.text), "policy": .string(settings.policy.rawValue),
            "intervalMs": Self.milliseconds(settings.interval),
            "timeoutMs": Self.milliseconds(settings.timeout),
            "threshold": .integer(settings.threshold),
            "table": settings.table.map { .string($0) } ?? .null,
            "ttlMs": Self.milliseconds(settings.timeToLive),
            "negativeTtlMs": Self.milliseconds(settings.negativeTimeToLive),
            "now": .integer(now.nanoseconds), "regions": .array(self.members.map(Self.state)),
            "answers": .array(self.members.map { self.resolutions(in: $0, now: now) }),
            "events": .array(self.events.map(Self.json)),
        ]
    }

    private static func state(of member: Member) -> JSONValue {
        [
            "region": .string(member.name), "address": .string(member.region.addressText),
            "healthy": .bool(member.health.isHealthy),
            "since": .integer(member.health.since.nanoseconds),
            "streak": .integer(member.health.streak), "on": .bool(member.isOn),
            "emptyRecord": .bool(member.hasEmptyRecord),
        ]
    }

    /// Returns the name server's response and the proxy's cached record for clients in a region.
    private func resolutions(in origin: Member, now: Instant) -> JSONValue {
        let cached = self.resolver.cachedRecord(.global, from: origin.name, now: now)
        return [
            "from": .string(origin.name), "regions": .array(origin.advertised.map { .string($0) }),
            "held": cached?.region.map { .string($0) } ?? .null,
            "heldForMs": cached.map { Self.milliseconds($0.until.since(now)) } ?? .null,
        ]
    }

    private static func json(of event: RouteEvent) -> JSONValue {
        [
            "at": .integer(event.at.nanoseconds), "kind": .string(event.kind.rawValue),
            "region": .string(event.region), "from": event.origin.map { .string($0) } ?? .null,
        ]
    }

    private static func milliseconds(_ span: Nanoseconds) -> JSONValue {
        .integer(span / 1_000_000)
    }
}
