public import DataModel
import JSON
import Primitives

/// Items for a table that is being loaded, in the order of their keys.
///
/// The leader of the first one's partition takes those at the front that are its own, and says how
/// many they were.
public struct LoadItemsRequest: Equatable, Sendable {
    public var table: KnownTable
    /// At least one.
    public var items: [Item]

    /// What one request should carry at most: a leader does nothing else while it takes it in.
    public static let bytesWanted = 128 << 10

    public init(_ table: KnownTable, _ items: [Item]) {
        self.table = table
        self.items = items
    }

    /// The request's body: the items stay packed.
    public var body: [UInt8] {
        var packed = ByteWriter(reserving: Self.bytesWanted)
        for item in self.items { packed.block(item.bytes) }
        var writer = JSONWriter(reserving: 256 + Base64.encodedSize(packed.bytes.count))
        writer.beginObject()
        writer.member("TableName", self.table.name)
        writer.member("TableId", self.table.id)
        writer.member("Items", Base64.encoded(packed.bytes))
        writer.endObject()
        return writer.bytes
    }
}

extension ServiceOperation {
    static let loadItems = ServiceOperation(
        "LoadItems",
        "",
        .write,
        members: KnownTable.members + ", Items! anything",
        isOfSupervisor: true
    ) { (tree) throws(ServiceError) in
        var text = tree.string("Items") ?? ""
        let refusal = ServiceError.validation("Items must be packed items, in Base64")
        guard let packed = text.withUTF8({ try? Base64.decode(UnsafeRawBufferPointer($0)) }),
            (1...4 << 20).contains(packed.count)
        else { throw refusal }
        var reader = ByteReader(packed)
        var items: [Item] = []
        while !reader.isAtEnd {
            guard let item = try? Item(validating: try reader.block()) else { throw refusal }
            items.append(item)
        }
        return .load(LoadItemsRequest(KnownTable(tree), items))
    }
}

extension OperationResponse {
    /// `placing` names the table's partitions: were they lost before it serves, it gets others.
    public static func loaded(_ count: Int, placing: UInt64) -> OperationResponse {
        .written { writer in
            writer.member("Taken", UInt64(count))
            writer.member("Placing", placing)
        }
    }
}
