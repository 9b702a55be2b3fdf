import CommandKit
public import JSON

/// How much a node holds of what is placed on it.
public struct RebuildProgress: Equatable, Sendable {
    public var placed = 0
    /// Of deleted tables, as one leader counts them; of a sum they are among the placed.
    public var sealed = 0
    public var whole = 0
    /// Copies that are being made anew; others may lack the end of the log, or have no leader.
    public var refilling = 0
    public var bytes: UInt64 = 0
    public var bytesWhole: UInt64 = 0

    public init() {}

    public init(_ json: JSONValue) {
        self.placed = json["placed"]?.int ?? 0
        self.sealed = json["sealed"]?.int ?? 0
        self.whole = json["whole"]?.int ?? 0
        self.refilling = json["refilling"]?.int ?? 0
        self.bytes = json["bytes"]?.uint64 ?? 0
        self.bytesWhole = json["bytesWhole"]?.uint64 ?? 0
    }

    public var isWhole: Bool { self.placed > 0 && self.whole >= self.placed }
}

extension RebuildProgress {
    /// `5 of 17 copies are whole`.
    public var text: String { "\(self.whole) of \(self.placed) replicas in sync" }

    public var json: JSONValue {
        [
            "placed": .integer(self.placed), "whole": .integer(self.whole),
            "refilling": .integer(self.refilling), "bytes": .integer(self.bytes),
            "bytesWhole": .integer(self.bytesWhole),
        ]
    }
}
