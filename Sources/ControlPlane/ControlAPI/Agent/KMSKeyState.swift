public import JSON

/// The state of KMS as supervisors and agents exchange it; the last writer wins.
///
/// A supervisor that attaches from another directory thus inherits its predecessor's keys.
public struct KMSKeyState: Codable, Equatable, Sendable {
    public let json: JSONValue

    public init(_ json: JSONValue = [:]) { self.json = json }
    public init(from decoder: any Decoder) throws { self.json = try JSONValue(from: decoder) }
    public func encode(to encoder: any Encoder) throws { try self.json.encode(to: encoder) }

    /// The wall-clock time of the save, always later than the version it replaced; zero if empty.
    public var savedAt: UInt64 { self.json["savedAtNs"]?.uint64 ?? 0 }

    public func updatedState(regions: JSONValue, at now: UInt64) -> KMSKeyState {
        var json = regions
        json["savedAtNs"] = .integer(max(now, min(self.savedAt, .max - 1) + 1))
        return KMSKeyState(json)
    }
}
