import DynamoAPI
public import Primitives

/// The three regions of a strong table; fixed when it becomes one, and the same in every copy.
public struct MRSCRegions: Equatable, Sendable {
    /// The voting regions, with the creating region first and any witness last.
    public let voters: [RegionID]
    public let hasWitness: Bool

    public init(voters: [RegionID], hasWitness: Bool) {
        self.voters = voters
        self.hasWitness = hasWitness
    }

    /// The region that votes and keeps the log but has no readable table.
    public var witness: RegionID? { self.hasWitness ? self.voters.last : nil }

    func encode(into writer: inout ByteWriter) {
        for voter in self.voters { writer.writeU8(voter.rank) }
        writer.writeBool(self.hasWitness)
    }
}

extension MRSCRegions {
    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.voters = try reader.readRawBytes(3).map { RegionID($0) }
        self.hasWitness = try reader.readBool()
        guard Set(self.voters).count == 3 else { throw DecodingError(offset: reader.offset) }
    }
}

extension GlobalTableState {
    /// Whether a region's partitions share a log with other regions.
    ///
    /// This is false once the other replicas are gone, or are being deleted without having served.
    public func usesCrossRegionLog(in own: RegionID) -> Bool {
        guard self.strong != nil else { return false }
        return self.replicas.contains {
            $0.region != own && ($0.isBackfilled || $0.status != .deleting)
        }
    }

    /// Whether `own` is the only replica that is not being deleted.
    public func isOnlyRemainingReplica(_ own: RegionID) -> Bool {
        self.replicas.allSatisfy { ($0.region == own) == ($0.status != .deleting) }
    }

    /// Whether all replicas of a strong table are being deleted because the chosen survivor was
    /// lost.
    public func areAllReplicasDeleting(in own: RegionID) -> Bool {
        self.strong != nil && self[own]?.isBackfilled == true
            && self.replicas.allSatisfy { $0.status == .deleting }
    }

    /// Makes `own` active and starts deleting all other replicas.
    mutating func removeAllReplicas(except own: RegionID) {
        for replica in self.replicas {
            self.setStatus(of: replica.region, to: replica.region == own ? .active : .deleting)
        }
    }
}

extension TableRecord {
    public var isStrong: Bool { self.global?.strong != nil }

    /// Whether it has served as a strong table, and regions leave it.
    public var isDissolving: Bool {
        self.isStrong
            && self.global?.replicas.contains { $0.isBackfilled && $0.status == .deleting } == true
    }

    public func isWitness(in region: RegionID) -> Bool { self.global?.strong?.witness == region }
}

extension Catalog {
    /// The tables that clients can see, which excludes witness records.
    public var visibleTables: [TableRecord] {
        self.tables.filter { !$0.isWitness(in: self.region) }
    }

    /// Returns the table's name, or a synthetic key for a witness so that the name stays free.
    func lookupKey(of table: TableRecord) -> String {
        guard let global = table.global, table.isWitness(in: self.region) else { return table.name }
        return Self.witnessLookupKey(global.id)
    }

    private static func witnessLookupKey(_ id: GlobalTableID) -> String {
        "witness of \(id.region.rank) \(id.table.number) \(id.createdAt.nanoseconds)"
    }

    /// Returns the position of this region's replica or witness of a global table.
    public func tablePosition(named name: String, globalID id: GlobalTableID) -> Int? {
        if let position = self.tablePosition(named: name), self.tables[position].global?.id == id {
            return position
        }
        return self.tablePosition(named: Self.witnessLookupKey(id))
    }

    public func table(named name: String, globalID id: GlobalTableID) -> TableRecord? {
        self.tablePosition(named: name, globalID: id).map { self.tables[$0] }
    }
}
