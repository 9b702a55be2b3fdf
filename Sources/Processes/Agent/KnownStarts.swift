public import JSON

/// How often the other nodes of a region were started, and on which disks, as one agent knows it.
///
/// It never goes back: a folder that was put back cannot talk it out of what it has heard.
public struct KnownStarts: Equatable, Sendable {
    /// Of each node, the latest.
    private static let formerDisksMax = 16

    /// By node: its disk, the last start or stop that was seen there, and the disks before it.
    public private(set) var json: JSONValue

    public init(_ json: JSONValue = [:]) { self.json = json }

    /// Zero for a disk that is not known; more than any data count for one that was replaced.
    public func last(of node: String, disk: String) -> UInt32 {
        if self.formerDisks(of: node).contains(.string(disk)) { return .max }
        guard let known = self.json[node], known["disk"]?.string == disk else { return 0 }
        return UInt32(clamping: known["start"]?.uint64 ?? 0)
    }

    public mutating func take(_ start: UInt32, of node: String, disk: String) {
        guard start > self.last(of: node, disk: disk) else { return }
        var former = self.formerDisks(of: node)
        if let known = self.json[node]?["disk"], known != .string(disk) { former.append(known) }
        self.json[node] = [
            "disk": .string(disk), "start": .integer(start),
            "former": .array(former.suffix(Self.formerDisksMax)),
        ]
    }

    private func formerDisks(of node: String) -> [JSONValue] {
        self.json[node]?["former"]?.array ?? []
    }
}
