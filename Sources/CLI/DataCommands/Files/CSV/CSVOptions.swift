import CommandKit

/// The flags that settle how a CSV file is read; a nil value is detected from the file.
public struct CSVOptions: Sendable {
    /// The flags that take a value, and those that take none.
    static let valueFlags = [
        "--delimiter", "--skip-rows", "--quote", "--spaces", "--decimal", "--null",
    ]
    static let switches = ["--no-header", "--unescape-formulas"]

    public var delimiter: UInt8?
    /// The number of lines before the header.
    public var skippedLines: Int?
    public var hasHeader = true
    public var hasQuotes: Bool?
    public var trimsSpaces: Bool?
    /// The decimal separator, a point or a comma; the other one then groups thousands.
    public var decimal: UInt8?
    /// The texts that mean a missing value.
    public var nulls: [[UInt8]] = []
    public var unescapesFormulas = false
    /// Whether a column such as `id (S)` keeps its whole name.
    var keepsNames = false

    public init() {}

    init(_ command: ParsedCommand) throws(ClusterError) {
        func parseChoice<Value>(_ flag: String, _ values: KeyValuePairs<String, Value>)
            throws(ClusterError) -> Value?
        {
            guard let word = command.optionValue(flag) else { return nil }
            if let match = values.first(where: { $0.key == word }) { return match.value }
            throw ClusterError("\(flag) takes \(values[0].key) or \(values[1].key)", hint: "")
        }
        if let word = command.optionValue("--delimiter") {
            let text = ["tab", "\\t"].contains(word) ? "\t" : word
            guard text.utf8.count == 1, !"\"\r\n".utf8.contains(Array(text.utf8)[0]) else {
                throw ClusterError(
                    "--delimiter takes one character",
                    hint: "For example ';', or tab."
                )
            }
            self.delimiter = text.utf8.first
        }
        if let word = command.optionValue("--skip-rows") {
            guard let count = Int(word), count >= 0 else {
                throw ClusterError("--skip-rows takes a number of lines", hint: "For example: 2")
            }
            self.skippedLines = count
        }
        self.hasHeader = !command.hasOption("--no-header")
        self.hasQuotes = try parseChoice("--quote", ["double": true, "none": false, "\"": true])
        self.trimsSpaces = try parseChoice("--spaces", ["trim": true, "keep": false])
        self.decimal = try parseChoice(
            "--decimal",
            ["point": UInt8.point, "comma": .comma, ".": .point, ",": .comma]
        )
        self.nulls = (command.optionValue("--null") ?? "").utf8.split(separator: .comma).map(
            Array.init
        )
        self.unescapesFormulas = command.hasOption("--unescape-formulas")
    }
}

extension UInt8 {
    static var comma: UInt8 { 0x2C }
    static var point: UInt8 { 0x2E }
}
