import JSON
public import Primitives

/// An MRSC table in three regions, created by the first.
public struct MRSCTablePlan: Equatable, Sendable {
    public static let regionCount = 3

    /// The region that votes but has no items or clients.
    public var witness: Int?
    /// When an operator takes the other regions out of the table, after clients began.
    public var dissolvesAt: Nanoseconds?
    /// A region whose operator concurrently tries to keep the table there instead.
    public var rival: Int?

    public init(witness: Int? = nil) { self.witness = witness }

    /// The regions that hold items until the table is reduced to one.
    var replicaRegions: [Int] { (0..<Self.regionCount).filter { $0 != self.witness } }

    /// The regions that request to be the last replica.
    var requestingRegions: [Int] {
        self.dissolvesAt == nil ? [] : [0] + (self.rival.map { [$0] } ?? [])
    }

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
        guard self.rival.map(self.replicaRegions.dropFirst().contains) != false else {
            throw ScenarioError(
                "the \"rival\" of an MRSC table must be 1 or 2, and not its witness"
            )
        }
    }
}

extension Scenario {
    /// The regions that hold the table's items when clients begin.
    var initialRegions: [Int] { self.strong?.replicaRegions ?? Array(self.plan.regions.indices) }
}
