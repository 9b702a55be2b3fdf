public import DataModel
import JSON
import Primitives

/// Items for a table that is being loaded, in key order.
///
/// The leader of the first item's partition accepts the leading items that it owns and returns
/// their count.
public struct LoadItemsRequest: Equatable, Sendable {
    public var table: TableNameAndID
    /// The items, of which there is at least one.
    public var items: [Item]

    /// The recommended maximum request size, because a leader is blocked while it ingests one.
    public static let bytesWanted = 128 << 10

    public init(_ table: TableNameAndID, _ items: [Item]) {
        self.table = table
        self.items = items
    }

    /// The request's body: the items stay packed.
    public var body: [UInt8] {
        var packed = ByteWriter(reserving: Self.bytesWanted)
        for item in self.items { packed.writeSizedBytes(item.bytes) }
        var writer = JSONWriter(reserving: 256 + Base64.encodedSize(packed.bytes.count))
        writer.beginObject()
        writer.writeMember("TableName", self.table.name)
        writer.writeMember("TableId", self.table.id)
        writer.writeMember("Items", Base64.encoded(packed.bytes))
        writer.endObject()
        return writer.bytes
    }
}

extension ServiceOperation {
    static let loadItems = ServiceOperation(
        "LoadItems",
        "",
        .write,
        members: TableNameAndID.members + ", Items! anything",
        isSupervisorOnly: true
    ) { (tree) throws(ServiceError) in
        var text = tree.string(named: "Items") ?? ""
        let rejection = ServiceError.validation("Items must be packed items, in Base64")
        guard let packed = text.withUTF8({ try? Base64.decode(UnsafeRawBufferPointer($0)) }),
            (1...4 << 20).contains(packed.count)
        else { throw rejection }
        var reader = ByteReader(packed)
        var items: [Item] = []
        while !reader.isAtEnd {
            guard let item = try? Item(validating: try reader.readSizedBytes()) else {
                throw rejection
            }
            items.append(item)
        }
        return .load(LoadItemsRequest(TableNameAndID(tree), items))
    }
}

extension OperationResponse {
    /// Returns the LoadItems response.
    ///
    /// `placing` identifies the table's partitions, which are replaced if they are lost before the
    /// table is active.
    public static func loadItemsResponse(count: Int, placementID: UInt64) -> OperationResponse {
        .encodedJSONObject { writer in
            writer.writeMember("Taken", UInt64(count))
            writer.writeMember("Placing", placementID)
        }
    }
}
