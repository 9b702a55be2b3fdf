/// The limits on tables and their subresources.
public enum TableLimits {
    /// Tables of one region.
    public static let tablesMax = 2_500
    public static let strongTablesMax = 400
    /// Tags of one table; they are listed in one page.
    public static let tagsMax = 50
    /// Indexes of one table.
    static let localIndexesMax = 5
    public static let globalIndexesMax = 20
    static let vectorIndexesMax = 5
    /// Attributes that all indexes of a table name in `NonKeyAttributes`.
    static let projectedNamesMax = 100
    /// Triggers of one table.
    public static let triggersMax = 20
    /// Bytes of a resource policy.
    static let policyBytesMax = 20 * 1_024
}
