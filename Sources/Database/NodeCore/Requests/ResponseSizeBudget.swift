import DataModel
import DynamoAPI

/// Limits the JSON size of a response, so that it can be encoded in one turn and sent.
struct ResponseSizeBudget {
    /// The bytes left, or nil if the items are too small to reach the limit.
    private var bytesLeft: Int?

    /// Limits the JSON of items of `itemBytes` in total to `textBytesMax`.
    init(itemBytes: Int, textBytesMax: Int) {
        let isLong = itemBytes * NodeLimits.textBytesPerByteMax > textBytesMax
        self.bytesLeft = isLong ? textBytesMax : nil
    }

    var isExhausted: Bool { self.bytesLeft.map { $0 <= 0 } ?? false }

    /// Charges an item's JSON beyond `freeBytes`, and returns whether it fits.
    ///
    /// The first item over the limit still does.
    mutating func reserveSpace(for item: Item?, freeBytes: Int = 0) -> Bool {
        guard let left = self.bytesLeft, let item else { return true }
        guard left > 0 else { return false }
        self.bytesLeft = left - max(0, ResponseEncoder.encode(item).count - freeBytes)
        return true
    }
}
