import DataModel
import DynamoAPI

/// Keeps the JSON of an answer short enough to be written in one turn, and to be sent.
struct TextBudget {
    /// Nil when the items are too few to come to that much, and need not be measured.
    private var left: Int?

    init(itemBytes: Int) {
        let isLong = itemBytes * NodeLimits.textBytesPerByteMax > NodeLimits.batchTextBytes
        self.left = isLong ? NodeLimits.batchTextBytes : nil
    }

    /// The item that exceeds it is the last that is taken.
    mutating func takes(_ item: Item?) -> Bool {
        guard let left = self.left, let item else { return true }
        guard left > 0 else { return false }
        self.left = left - ResponseEncoder.encode(item).count
        return true
    }
}
