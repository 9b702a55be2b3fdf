public import JSON

/// A report that cannot be read, or two that cannot be compared.
public struct ReportError: Error, Equatable, Sendable {
    public let message: String
    public let hint: String

    public init(
        message: String,
        hint: String = "Use a report.json or baseline.json that atoll run wrote."
    ) {
        self.message = message
        self.hint = hint
    }

    /// Throws unless the JSON is the report of a run or a set, in the format of this version.
    public static func checkFormat(of json: JSONValue) throws(ReportError) {
        guard let format = json["format"]?.int else {
            throw ReportError(message: "this is not the report of a run or a set")
        }
        guard format == 1 else {
            throw ReportError(
                message: "the report has format \(format), but this version reads 1",
                hint: "Use the version of Atoll that wrote it."
            )
        }
    }
}
