import DataModel
import Fleet
import HTTP
import Service

/// Objects, one a line; or one document that lists them, as `aws dynamodb scan` prints.
final class JSONSource: Source {
    let format: FileFormat
    let remarks: [String] = []
    private(set) var relations: [Relation] = []
    private let input: Input

    init(_ input: Input, format: FileFormat) throws(ClusterError) {
        self.input = input
        self.format = format
        self.relations = [try Sample(self).relation(isText: false)]
    }

    /// Whether the first object is in DynamoDB's JSON, where each value names its type.
    static func isTyped(_ input: Input) throws(ClusterError) -> Bool {
        var first: JSONValue?
        try self.values(input) { _, value in
            first = try? value.get()
            return first == nil
        }
        if first?["Metadata"]?["WriteTimestampMicros"] != nil, first?["Keys"] != nil {
            throw ClusterError(
                "\(input.name) is an incremental export, which holds changes and not items",
                hint: "Import a full export; or its new images: jq -c '.NewImage // empty'"
            )
        }
        let members = first.flatMap { self.unwrapped($0).members } ?? []
        return !members.isEmpty
            && members.allSatisfy { member in
                let types = member.value.members ?? []
                return types.count == 1 && AttributeType(code: Array(types[0].name.utf8)) != nil
            }
    }

    /// An export writes `{"Item": …}`.
    private static func unwrapped(_ value: JSONValue) -> JSONValue {
        value.members?.count == 1 ? value["Item"] ?? value : value
    }

    func read(_ take: (Row) throws(ClusterError) -> Bool) throws(ClusterError) {
        try Self.values(self.input) { (line, value) throws(ClusterError) in
            let cells = value.flatMap { value in
                Result { () throws(Refusal) in try self.cells(value) }
            }
            return try take(Row(line: line, cells: cells))
        }
    }

    private func cells(_ value: JSONValue) throws(Refusal) -> Row.Cells {
        guard let members = value.members else { throw Refusal("not an object") }
        guard self.format == .dynamoDBJSON else {
            return try members.map { member throws(Refusal) in
                (member.name, try AttributeValue(plain: member.value))
            }
        }
        do throws(ServiceError) {
            return try ItemJSON.read(Self.unwrapped(value).serialized()).unpacked().entries.map {
                (String(utf8: $0.name), $0.value)
            }
        } catch {
            throw Refusal("not an item in DynamoDB JSON", found: error.message)
        }
    }

    private typealias Take = (_ line: Int?, Result<JSONValue, Refusal>) throws(ClusterError) -> Bool

    private static func values(_ input: Input, _ take: Take) throws(ClusterError) {
        let stream = InputStream(input)
        var isFirst = true
        while true {
            let number = stream.line
            guard let line = try stream.restOfLine() else { return }
            let words = line.lazy.filter { $0 > 0x20 }
            guard let start = words.first else { continue }
            let value = Result { () throws(JSONError) in try JSONValue(parsing: line) }
            if isFirst {
                let isScan = (try? value.get())?["Items"] != nil && (try? stream.peek()) == nil
                if start == UInt8(ascii: "[") || words.count == 1 || isScan {
                    return try self.document(input, take)
                }
                isFirst = false
            }
            guard
                try take(number, value.mapError { Refusal("not JSON", found: $0.reason.rawValue) })
            else { return }
        }
    }

    private static func document(_ input: Input, _ take: Take) throws(ClusterError) {
        let stream = InputStream(input)
        let hint = "Make lines of it, one object each: jq -c '.[]', or jq -c ."
        var bytes: [UInt8] = []
        while let piece = try stream.next() {
            bytes += piece
            guard bytes.count <= InputStream.recordBytesMax else {
                throw ClusterError("\(input.name) is a document of more than 64 MB", hint: hint)
            }
        }
        let value: JSONValue
        do throws(JSONError) { value = try JSONValue(parsing: bytes) } catch {
            let line = bytes.prefix(error.offset).count { $0 == 0x0A } + 1
            throw stream.failure("not JSON: \(error.reason.rawValue)", line: line, hint: hint)
        }
        for element in value.array ?? value["Items"]?.array ?? [value] {
            guard try take(nil, .success(element)) else { return }
        }
    }
}
