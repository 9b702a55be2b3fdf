import DataModel
import DynamoAPI

/// Limits the JSON size of a response, so that it can be encoded in one turn and sent.
struct ResponseSizeBudget {
    /// The bytes left, or nil if the items are too small to reach the limit.
    private var left: Int?

    init(itemBytes: Int) {
        let isLong = itemBytes * NodeLimits.textBytesPerByteMax > NodeLimits.batchTextBytes
        self.left = isLong ? NodeLimits.batchTextBytes : nil
    }

    /// Charges an item and returns whether it fits; the first item over the limit still does.
    mutating func admit(_ item: Item?) -> Bool {
        guard let left = self.left, let item else { return true }
        guard left > 0 else { return false }
        self.left = left - ResponseEncoder.encode(item).count
        return true
    }
}
