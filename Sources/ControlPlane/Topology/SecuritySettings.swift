public import Primitives
import YAML

/// A cluster's authentication, authorization, audit and encryption settings.
public struct SecuritySettings: Equatable, Sendable {
    public enum SignatureMode: String, CaseIterable, Sendable {
        case ignored, checked
    }

    public enum PolicyMode: String, CaseIterable, Sendable {
        case ignored, enforced
    }

    public enum AuditLevel: String, CaseIterable, Sendable {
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
    public enum InternalAccessPolicy: String, CaseIterable, Sendable {
        case open
        /// Nodes authenticate with a key, and only the cluster's user can access ports and files.
        case closed
    }

    public enum EncryptionAtRest: String, CaseIterable, Sendable {
        case plain, encrypted
    }

    static let keys = [
        "signatures", "policies", "audit", "tls", "inside", "at-rest", "clock-difference",
    ]

    public internal(set) var signatures = SignatureMode.ignored
    public internal(set) var policies = PolicyMode.ignored
    public internal(set) var audit = AuditLevel.off
    public internal(set) var tls = TLS.off
    public internal(set) var inside = InternalAccessPolicy.open
    public internal(set) var atRest = EncryptionAtRest.plain
    /// How far the date of a signature may be from the gateway's clock.
    public internal(set) var clockDifference: Nanoseconds = .seconds(900)

    public var isOff: Bool {
        !self.inspectsRequests && self.inside == .open && self.atRest == .plain
    }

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
            parts.append(
                "clock-difference \(UnitValueParser.format(nanoseconds: self.clockDifference))"
            )
        }
        return parts.isEmpty ? "off" : parts.joined(separator: ", ")
    }
}

extension TopologyReader {
    mutating func readSecuritySettings(_ node: YAMLNode?) -> SecuritySettings {
        typealias Settings = SecuritySettings
        var settings = Settings()
        guard let node, let fields = self.readFields(node, of: "security", known: Settings.keys)
        else {
            return settings
        }
        settings.policies =
            self.readEnum(fields["policies"], of: "policies", as: Settings.PolicyMode.self)
            ?? .ignored
        let isEnforced = settings.policies == .enforced
        settings.signatures =
            self.readEnum(fields["signatures"], of: "signatures", as: Settings.SignatureMode.self)
            ?? (isEnforced ? .checked : .ignored)
        if isEnforced, settings.signatures == .ignored {
            self.reportError(
                line: fields["signatures"]?.line,
                "policies cannot be enforced while signatures are ignored, because the signature "
                    + "identifies the caller; set 'signatures: checked'"
            )
        }
        settings.audit =
            self.readEnum(fields["audit"], of: "audit", as: Settings.AuditLevel.self) ?? .off
        settings.tls = self.readEnum(fields["tls"], of: "tls", as: Settings.TLS.self) ?? .off
        settings.inside =
            self.readEnum(fields["inside"], of: "inside", as: Settings.InternalAccessPolicy.self)
            ?? .open
        settings.atRest =
            self.readEnum(fields["at-rest"], of: "at-rest", as: Settings.EncryptionAtRest.self)
            ?? .plain
        settings.clockDifference =
            self.readDuration(
                fields["clock-difference"],
                of: "clock-difference",
                max: .seconds(86_400)
            )
            ?? settings.clockDifference
        return settings
    }
}
