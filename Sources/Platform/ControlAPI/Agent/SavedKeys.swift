public import JSON

/// All that KMS has, as supervisors and agents hand it to each other: the later one wins.
///
/// So a supervisor that attaches from another directory goes on with the keys of the one before.
public struct SavedKeys: Codable, Equatable, Sendable {
    public let json: JSONValue

    public init(_ json: JSONValue = [:]) { self.json = json }
    public init(from decoder: any Decoder) throws { self.json = try JSONValue(from: decoder) }
    public func encode(to encoder: any Encoder) throws { try self.json.encode(to: encoder) }

    /// By the time of day, but later than whatever it has replaced; zero for none at all.
    public var savedAt: UInt64 { self.json["savedAtNs"]?.uint64 ?? 0 }

    public func replaced(by regions: JSONValue, at now: UInt64) -> SavedKeys {
        var json = regions
        json["savedAtNs"] = .integer(max(now, min(self.savedAt, .max - 1) + 1))
        return SavedKeys(json)
    }
}
