/// The documented bounds of items, keys and numbers (Amazon DynamoDB Developer Guide, "Service,
/// account, and table quotas" and "Constraints").
public enum ItemLimits {
    /// Bytes of an item: names and values as DynamoDB counts them, see ``Item/size``.
    public static let itemBytesMax = 400 * 1024
    /// Bytes of the items of one partition key and their entries in local indexes; only in tables
    /// that have some.
    public static let collectionBytesMax: UInt64 = 10 << 30
    /// The deepest nesting of lists and maps, which puts the innermost values on DynamoDB's maximum
    /// level of 32.
    public static let nestingMax = 31
    public static let partitionKeyBytesMax = 2048
    public static let sortKeyBytesMax = 1024
    public static let attributeNameBytesMax = 65_535
    /// Significant decimal digits of a number.
    public static let numberDigitsMax = 38
    /// Decimal exponent of the first significant digit: 1E-130 to 9.99…E+125.
    public static let numberExponents = -130...125
}
