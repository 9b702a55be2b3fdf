import ControlAPI
import DataModel
import DynamoAPI
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Primitives

/// Returns current items for comparison with a cache; this is not a read, so it is not metered.
extension NodeHost {
    private static let peekedMax = 200
    /// The largest item to return, which is above the size that a cache reports for its own items.
    private static let peekedBytesMax = 16 << 10

    func readItemsUnmetered(_ request: NodeAPI.ItemLookupRequest) throws(APIError)
        -> NodeAPI.ItemLookupResponse
    {
        guard request.items.count <= Self.peekedMax else {
            throw APIError(400, "'items' must be a list of up to \(Self.peekedMax)")
        }
        return .init { $0.items = request.items.map(self.readStoredItem) }
    }

    private func readStoredItem(_ wanted: NodeAPI.ItemLookupRequest.Item) -> NodeAPI
        .ItemLookupResponse.Item?
    {
        let now = self.now
        guard let key = try? ItemJSON.parseItem(wanted.key.serialized()),
            let led = self.core.node.reporter.readStoredRecord(at: key, of: wanted.table, now: now)
        else { return nil }
        guard let record = led else { return .init { $0.item = .null } }
        return .init {
            $0.stamp = "\(record.timestamp.time).\(record.timestamp.region.rank)"
            $0.region = self.name(ofRegion: record.timestamp.region)
            guard $0.stamp != wanted.stamp, record.size <= Self.peekedBytesMax else { return }
            $0.item = record.item.map(Self.encodeItem) ?? .null
        }
    }
}
