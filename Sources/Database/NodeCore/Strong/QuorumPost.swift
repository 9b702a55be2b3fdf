public import Catalog
import DynamoAPI
public import GlobalConsensus
import PartitionStore
import Placement
public import Primitives
import RaftGroups

/// A voter's message on its way to the same partition of a strong table in another region.
public struct QuorumPost: Equatable, Sendable {
    public var table: String
    public var id: GlobalTableID
    /// Regions number their partitions as they like, and cut the keys alike.
    public var keys: KeyRange
    /// Already handed on once inside the region.
    public var isRelayed = false
    public var message: QuorumMessage

    func encode(into writer: inout ByteWriter) {
        writer.string(self.table)
        self.id.encode(into: &writer)
        self.keys.encode(into: &writer)
        writer.bool(self.isRelayed)
        self.message.encode(into: &writer)
    }
}

extension QuorumPost {
    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.table = try reader.string()
        self.id = try GlobalTableID(decoding: &reader)
        self.keys = try KeyRange(from: &reader)
        self.isRelayed = try reader.bool()
        self.message = try QuorumMessage(decoding: &reader)
    }

    /// Nil once the catalog has forgotten the partition, or that its table was strong.
    init?(_ message: QuorumMessage, of group: PartitionReplica, _ catalog: Catalog) {
        guard let position = catalog.position(of: group.home),
            let id = catalog.tables[position].global?.id
        else { return nil }
        let keys = group.partition.range
        self.init(table: catalog.tables[position].name, id: id, keys: keys, message: message)
    }

    /// The partition that it is for in the region of a catalog.
    func partition(in catalog: Catalog) -> PlacedPartition? {
        guard let position = catalog.position(named: self.table, self.id) else { return nil }
        let partitions = catalog.map.partitions(
            of: catalog.tables[position].id,
            overlapping: self.keys
        )
        return partitions.first { $0.range == self.keys }
    }
}

extension Readership.Quorum {
    /// Nil unless a table's partitions in a region are to share their logs.
    init?(_ table: TableRecord, in region: RegionID) {
        guard let global = table.global, let strong = global.strong, global.sharesLog(in: region)
        else { return nil }
        let electorate = Electorate(voters: strong.voters, present: global.replicas.map(\.region))
        self.init(id: global.id.sharedLog, electorate)
        self.isWitness = strong.witness == region
        self.mayOpen = table.status != .creating
        self.isEnding = global.isLast(region)
    }
}
