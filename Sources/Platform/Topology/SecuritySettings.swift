public import Primitives
import YAML

/// A cluster's authentication, authorization, audit and encryption settings.
public struct SecuritySettings: Equatable, Sendable {
    public enum Signatures: String, CaseIterable, Sendable {
        case ignored, checked
    }

    public enum Policies: String, CaseIterable, Sendable {
        case ignored, enforced
    }

    public enum Audit: String, CaseIterable, Sendable {
        case off
        /// CloudTrail's management events.
        case control
        /// CloudTrail's management and data events.
        case all
    }

    public enum TLS: String, CaseIterable, Sendable {
        case off
        /// Each endpoint accepts both `https://` and `http://`, as DynamoDB does.
        case offered
        case required
    }

    /// The access policy for internal processes: nodes, caches and the supervisor.
    public enum InternalAccess: String, CaseIterable, Sendable {
        case open
        /// Nodes authenticate with a key, and only the cluster's user can access ports and files.
        case closed
    }

    public enum AtRest: String, CaseIterable, Sendable {
        case plain, encrypted
    }

    static let keys = [
        "signatures", "policies", "audit", "tls", "inside", "at-rest", "clock-difference",
    ]

    public internal(set) var signatures = Signatures.ignored
    public internal(set) var policies = Policies.ignored
    public internal(set) var audit = Audit.off
    public internal(set) var tls = TLS.off
    public internal(set) var inside = InternalAccess.open
    public internal(set) var atRest = AtRest.plain
    /// How far the date of a signature may be from the gateway's clock.
    public internal(set) var clockDifference: Nanoseconds = .seconds(900)

    public var isOff: Bool { !self.inspectsRequests && self.inside == .open && self.atRest == .plain }

    /// Whether each request to an endpoint needs a signature check, an audit or TLS handling.
    public var inspectsRequests: Bool {
        self.signatures == .checked || self.audit != .off || self.tls != .off
    }

    /// `signatures checked, audit control`.
    public var text: String {
        var parts: [String] = []
        if self.signatures == .checked { parts.append("signatures checked") }
        if self.policies == .enforced { parts.append("policies enforced") }
        if self.audit != .off { parts.append("audit \(self.audit.rawValue)") }
        if self.tls != .off { parts.append("tls \(self.tls.rawValue)") }
        if self.inside == .closed { parts.append("inside closed") }
        if self.atRest == .encrypted { parts.append("at-rest encrypted") }
        if self.clockDifference != Self().clockDifference {
            parts.append("clock-difference \(Quantity.text(nanoseconds: self.clockDifference))")
        }
        return parts.isEmpty ? "off" : parts.joined(separator: ", ")
    }
}

extension TopologyReader {
    mutating func security(_ node: YAMLNode?) -> SecuritySettings {
        typealias Settings = SecuritySettings
        var settings = Settings()
        guard let node, let fields = self.fields(node, of: "security", known: Settings.keys) else {
            return settings
        }
        settings.policies =
            self.choice(fields["policies"], of: "policies", Settings.Policies.self) ?? .ignored
        let isEnforced = settings.policies == .enforced
        settings.signatures =
            self.choice(fields["signatures"], of: "signatures", Settings.Signatures.self)
            ?? (isEnforced ? .checked : .ignored)
        if isEnforced, settings.signatures == .ignored {
            self.report(
                fields["signatures"]?.line,
                "policies cannot be enforced while signatures are ignored, because the signature "
                    + "identifies the caller; set 'signatures: checked'"
            )
        }
        settings.audit = self.choice(fields["audit"], of: "audit", Settings.Audit.self) ?? .off
        settings.tls = self.choice(fields["tls"], of: "tls", Settings.TLS.self) ?? .off
        settings.inside = self.choice(fields["inside"], of: "inside", Settings.InternalAccess.self) ?? .open
        settings.atRest =
            self.choice(fields["at-rest"], of: "at-rest", Settings.AtRest.self) ?? .plain
        settings.clockDifference =
            self.duration(fields["clock-difference"], of: "clock-difference", max: .seconds(86_400))
            ?? settings.clockDifference
        return settings
    }
}
