public import JSON
public import Primitives

/// The S3 keys and manifests of one export.
public struct ExportLayout: Sendable {
    /// A line of `manifest-files.json`.
    public struct DataFile: Sendable {
        public var key: String
        public var itemCount: Int
        /// In base 64.
        public var md5: String
        public var etag: String

        public init(key: String, itemCount: Int, md5: String, etag: String) {
            self.key = key
            self.itemCount = itemCount
            self.md5 = md5
            self.etag = etag
        }
    }

    public let format: ExportFormat
    /// The beginning of an incremental export.
    public let since: WallTime?
    private let order: JSONValue
    private let request: JSONValue

    /// Takes `exportArn`, `tableArn`, `tableId`, `startTime`, `since` and the client's `request`.
    public init(_ order: JSONValue) {
        self.order = order
        self.request = order["request"] ?? [:]
        self.format = self.request["ExportFormat"]?.string.flatMap { .init(rawValue: $0) } ?? .json
        self.since = order["since"]?.uint64.map { WallTime(nanoseconds: $0) }
    }

    /// Returns `PREFIX/AWSDynamoDB/`, under which DynamoDB writes all its output.
    static func root(_ prefix: String?) -> String {
        guard let prefix, !prefix.isEmpty else { return "AWSDynamoDB/" }
        return prefix + (prefix.utf8.last == UInt8(ascii: "/") ? "" : "/") + "AWSDynamoDB/"
    }

    private var root: String { Self.root(self.request["S3Prefix"]?.string) }
    private var arn: String { self.order["exportArn"]?.string ?? "" }
    private var view: String {
        self.request["IncrementalExportSpecification"]?["ExportViewType"]?.string
            ?? "NEW_AND_OLD_IMAGES"
    }

    public var showsOldImages: Bool { self.view == "NEW_AND_OLD_IMAGES" }
    public var startTime: WallTime { WallTime(nanoseconds: self.order["startTime"]?.uint64 ?? 0) }

    /// Returns the S3 key of a file in the export's folder, such as `_started` or a manifest.
    public func key(_ name: String) -> String {
        "\(self.root)\(self.arn.split(separator: "/").last ?? "")/\(name)"
    }

    /// Returns a data file's key, which looks random but is stable when an export restarts.
    public func dataKey(_ number: Int) -> String {
        let letters = Array("abcdefghijklmnopqrstuvwxyz234567".utf8)
        let name = (0..<26).map { position in
            let seed = Array("\(self.arn) \(number) \(position)".utf8)
            return letters[Int(seed.withUnsafeBytes { XXHash64.hash($0) } % 32)]
        }
        let ending = self.format == .ion ? "ion" : "json"
        let file = "data/\(String(decoding: name, as: UTF8.self)).\(ending).gz"
        return self.since == nil ? self.key(file) : self.root + file
    }

    /// `manifest-files.json`.
    public static func manifest(of files: [DataFile]) -> [UInt8] {
        files.flatMap { file -> [UInt8] in
            let line: JSONValue = [
                "itemCount": .integer(file.itemCount), "md5Checksum": .string(file.md5),
                "etag": .string(file.etag), "dataFileS3Key": .string(file.key),
            ]
            return line.serialized() + [.lineFeed]
        }
    }

    /// `manifest-summary.json`.
    public func summary(exportTime: WallTime, endTime: WallTime, itemCount: Int, billedBytes: Int)
        -> [UInt8]
    {
        func text(_ time: WallTime) -> JSONValue { .string(TimestampFormat.label(time) + "Z") }
        var summary: JSONValue = [:]
        summary["version"] = self.since == nil ? "2020-06-30" : "2023-08-01"
        summary["exportArn"] = .string(self.arn)
        summary["startTime"] = text(self.startTime)
        summary["endTime"] = text(endTime)
        summary["tableArn"] = self.order["tableArn"]
        summary["tableId"] = self.order["tableId"]
        summary["exportFromTime"] = self.since.map(text)
        summary[self.since == nil ? "exportTime" : "exportToTime"] = text(exportTime)
        summary["s3Bucket"] = self.request["S3Bucket"]
        summary["s3Prefix"] = self.request["S3Prefix"] ?? JSONValue.null
        summary["s3SseAlgorithm"] = self.request["S3SseAlgorithm"] ?? .string("AES256")
        summary["s3SseKmsKeyId"] = self.request["S3SseKmsKeyId"] ?? JSONValue.null
        summary["manifestFilesS3Key"] = .string(self.key("manifest-files.json"))
        summary["billedSizeBytes"] = .integer(billedBytes)
        summary["itemCount"] = .integer(itemCount)
        summary["outputFormat"] = .string(self.format.rawValue)
        if self.since != nil { summary["outputView"] = .string(self.view) }
        summary["exportType"] = self.request["ExportType"]
        return summary.serialized()
    }
}
