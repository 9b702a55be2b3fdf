import DataModel
import DynamoAPI

/// Limits the JSON size of a response, so that it can be encoded in one turn and sent.
struct ResponseSizeBudget {
    /// The bytes left, or nil if the items are too small to reach the limit.
    private var bytesLeft: Int?

    init(itemBytes: Int) {
        let isLong = itemBytes * NodeLimits.textBytesPerByteMax > NodeLimits.batchTextBytes
        self.bytesLeft = isLong ? NodeLimits.batchTextBytes : nil
    }

    /// Charges an item and returns whether it fits; the first item over the limit still does.
    mutating func reserveSpace(for item: Item?) -> Bool {
        guard let left = self.bytesLeft, let item else { return true }
        guard left > 0 else { return false }
        self.bytesLeft = left - ResponseEncoder.encode(item).count
        return true
    }
}
