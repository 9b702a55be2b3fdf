/// Capacity units as the service counts them.
public enum Capacity {
    /// A strongly consistent read takes a unit for each 4 KB, an eventually consistent one half of
    /// that; a miss takes what an item of one block takes.
    public static func readHalfUnits(bytes: Int, isConsistent: Bool) -> Int {
        max(1, (bytes + 4095) / 4096) * (isConsistent ? 2 : 1)
    }

    /// A write takes a unit for each KB of the larger of the old and the new item.
    public static func writeHalfUnits(bytes: Int) -> Int { max(1, (bytes + 1023) / 1024) * 2 }

    public static func consumed(
        _ asked: ReturnConsumedCapacity,
        table: String,
        halfUnits: Int
    ) -> ConsumedCapacity? {
        guard asked != .none else { return nil }
        return ConsumedCapacity(
            table: table,
            halfUnits: halfUnits,
            tellsTableApart: asked == .indexes
        )
    }
}
