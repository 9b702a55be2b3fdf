import CommandKit
public import JSON

/// One event of a space-time diagram, which the dashboard's `space-time.js` draws.
public struct DiagramEvent: Sendable {
    public enum Kind: String, Sendable { case write, read, deliver, fault, heal }

    public var kind: Kind
    public var region: Int
    /// The version that a write created, or that a delivery carried.
    public var id: String
    public var label: String
    public var timestamp: String?
    /// The versions of the conflict that a delivery decided.
    public var winner, loser: String?
    /// The regions from which a fault separates ``region``.
    public var cutOff: [Int] = []
    /// Whether this write and the previous one belong to one transaction.
    public var joinsPrevious = false

    public init(_ kind: Kind, region: Int, id: String = "", label: String = "") {
        self.kind = kind
        self.region = region
        self.id = id
        self.label = label
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "kind": .string(self.kind.rawValue), "region": .integer(self.region),
            "id": .string(self.id), "label": .string(self.label),
        ]
        json["timestamp"] = self.timestamp.map(JSONValue.string)
        json["winner"] = self.winner.map(JSONValue.string)
        json["loser"] = self.loser.map(JSONValue.string)
        if !self.cutOff.isEmpty { json["cutOff"] = .array(self.cutOff.map { .integer($0) }) }
        if self.joinsPrevious { json["joinsPrevious"] = true }
        return json
    }

    /// Returns the time of day in UTC, such as `10:42:07.123`.
    public static func formatTimestamp(_ nanoseconds: UInt64) -> String {
        LocalTimeFormat.localTime(nanoseconds, now: nanoseconds, offset: 0)
    }

    /// Returns an item such as `home hits=2`, in which `name` replaces the attributes of `key`.
    public static func describe(_ item: JSONValue, named name: String? = nil, key: JSONValue? = nil)
        -> String
    {
        let attributes = item.members?.filter { key?[$0.name] == nil }.map {
            "\($0.name)=\(AttributeFormatter.formatValue($0.value))"
        }
        return ([name].compactMap { $0 } + (attributes ?? ["deleted"])).joined(separator: " ")
    }
}

extension [DiagramEvent] {
    /// Returns a sentence for each version that first lost a conflict at or after an index.
    public func describeLosses(from start: Int, regions: [String]) -> [String] {
        var told = Set(self[..<start].compactMap(\.loser))
        let describe = { (id: String?) in
            self.first { $0.kind == .write && $0.id == id }.map {
                "\($0.label) (\(regions[$0.region]), \($0.timestamp ?? "no timestamp"))"
            }
        }
        return self[start...].compactMap { event in
            guard let id = event.loser, told.insert(id).inserted, let loser = describe(id),
                let winner = describe(event.winner)
            else { return nil }
            return "The write \(loser) lost to \(winner), which has the later timestamp."
        }
    }
}
