public import JSON
public import Primitives

extension Router {
    /// All that `atoll route` shows; times are nanoseconds of the clock that `now` is of.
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
            "answers": .array(self.members.map { self.answers(in: $0, now: now) }),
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

    /// What clients in a region are told by the name server, and what the proxy holds for them.
    private func answers(in origin: Member, now: Instant) -> JSONValue {
        let held = self.resolver.answer(.global, from: origin.name, now: now)
        return [
            "from": .string(origin.name), "regions": .array(origin.answered.map { .string($0) }),
            "held": held?.region.map { .string($0) } ?? .null,
            "heldForMs": held.map { Self.milliseconds($0.until.since(now)) } ?? .null,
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
