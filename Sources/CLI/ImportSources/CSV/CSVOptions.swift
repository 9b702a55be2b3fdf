/// The settings for how a CSV file is read; a nil value is detected from the file.
public struct CSVOptions: Sendable {
    public var delimiter: UInt8?
    /// The number of lines before the header.
    public var skippedLines: Int?
    public var hasHeader = true
    /// The names of the key's columns; a row that has one of them is the header.
    public var keyColumns: [String] = []
    public var hasQuotes: Bool?
    public var trimsSpaces: Bool?
    /// The decimal separator, a point or a comma; the other one then groups thousands.
    public var decimal: UInt8?
    /// The texts that mean a missing value.
    public var nulls: [[UInt8]] = []
    public var unescapesFormulas = false
    /// Whether a column such as `id (S)` keeps its whole name.
    public var keepsNames = false

    public init() {}
}

extension UInt8 {
    public static var comma: UInt8 { 0x2C }
    public static var point: UInt8 { 0x2E }
}
