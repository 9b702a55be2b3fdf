import JSON
public import Primitives

/// A table that is strongly consistent over three regions, of which the first makes it.
public struct StrongPlan: Equatable, Sendable {
    public static let regionCount = 3

    /// The region that votes and holds no items; no client asks there.
    public var witness: Int?
    /// When an operator takes the other regions out of the table, after clients began.
    public var dissolvesAt: Nanoseconds?
    /// A region in which another operator does the same, and would keep the table there.
    public var rival: Int?

    public init(witness: Int? = nil) { self.witness = witness }

    /// The regions that hold the items until then.
    var holders: [Int] { (0..<Self.regionCount).filter { $0 != self.witness } }

    /// The regions that ask to keep the table for themselves.
    var askers: [Int] { self.dissolvesAt == nil ? [] : [0] + (self.rival.map { [$0] } ?? []) }

    var json: JSONValue {
        [
            "witness": self.witness.map { .integer($0) } ?? .null,
            "dissolvesAt": self.dissolvesAt.map { .integer($0) } ?? .null,
            "rival": self.rival.map { .integer($0) } ?? .null,
        ]
    }

    init(json: JSONValue, regions: Int) throws(ScenarioError) {
        self.witness = json["witness"]?.int
        self.dissolvesAt = json["dissolvesAt"]?.uint64
        self.rival = json["rival"]?.int
        guard regions == Self.regionCount, [nil, 1, 2].contains(self.witness) else {
            throw ScenarioError(
                "an MRSC table needs three regions, and its \"witness\" must be 1 or 2"
            )
        }
        guard self.rival.map(self.holders.dropFirst().contains) != false else {
            throw ScenarioError(
                "the \"rival\" of an MRSC table must be 1 or 2, and not its witness"
            )
        }
    }
}

extension Scenario {
    /// The regions that hold the table's items when clients begin.
    var firstHolders: [Int] { self.strong?.holders ?? Array(self.plan.regions.indices) }
}
