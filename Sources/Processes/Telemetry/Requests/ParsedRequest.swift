import ControlAPI
import JSON
import RequestFaults

/// A request from the gateway's log, with the table, index and attributes that its body names.
struct ParsedRequest {
    private(set) var request: LoggedRequest
    /// The names of the table's key attributes; a successful request may itself reveal them.
    var keyNames: [String]?
    /// The first read or write of the request.
    private let part: RequestSummary.ItemOperation?

    /// Parses a request; returns nil if it does not use `table`.
    init?(_ request: LoggedRequest, _ raw: GatewayAPI.RequestBodyExcerpt, table: String?) {
        let body = Self.parseTruncatedBody(
            head: Array(raw.head.utf8),
            tail: raw.tail.map { Array($0.utf8) }
        )
        let summary = RequestSummary(operation: request.operation, body: body)
        guard table.map(summary.tables.contains) ?? true else { return nil }
        self.part = summary.parts.first { table ?? $0.table == $0.table }
        self.request = request
        (self.request.table, self.request.index) = (
            self.part?.table ?? summary.table, self.part?.index
        )
        self.request.isWrite = summary.parts.isEmpty ? nil : summary.isWrite
        let reads = summary.parts.filter(\.kind.isRead)
        if !reads.isEmpty, raw.tail == nil {
            self.request.isConsistent = reads.allSatisfy(\.isConsistent)
        }
        let writes = summary.parts.filter { !$0.kind.isRead }
        let (updates, conditions) = (writes.compactMap(\.update), writes.compactMap(\.condition))
        self.request.updates = updates.isEmpty ? nil : updates
        // The part of a long body that the log lacks may have had a condition.
        let isKnown = !writes.isEmpty && (raw.tail == nil || !conditions.isEmpty)
        self.request.conditions = isKnown ? conditions : nil
        guard request.status == 200, raw.tail == nil else { return }
        self.keyNames =
            body["KeySchema"]?.array?.compactMap { $0["AttributeName"]?.string }
            ?? body["Key"]?.members?.map(\.name)
    }

    var needsKeyNames: Bool { self.part?.kind == .put && self.keyNames == nil }

    /// Returns the request with its key as a ``KeyPattern``.
    func requestWithKeyPattern(fallbackKeyNames: [String: [String]]) -> LoggedRequest {
        guard let part = self.part else { return self.request }
        let names =
            part.kind == .put
            ? self.keyNames ?? fallbackKeyNames[part.table] : part.attributes.members?.map(\.name)
        let terms = (names ?? []).compactMap { name in
            part.attributeText(of: name).map { "\(name)=\(Self.escapeKeyValue($0))" }
        }
        var request = self.request
        request.key =
            terms.isEmpty || terms.count != names?.count ? nil : terms.joined(separator: ",")
        return request
    }

    private static func escapeKeyValue(_ text: String) -> String {
        let bytes = text.utf8.flatMap { #"\*,"#.utf8.contains($0) ? [Self.backslash, $0] : [$0] }
        return String(decoding: bytes, as: UTF8.self)
    }

    // MARK: Truncated bodies

    private static let backslash = UInt8(ascii: "\\")
    private static let quote = UInt8(ascii: "\"")

    /// Parses a body, or the complete values at the two ends of a long one.
    private static func parseTruncatedBody(head: [UInt8], tail: [UInt8]?) -> JSONValue {
        func parseJSON(_ bytes: [UInt8]) -> JSONValue { (try? JSONValue(parsing: bytes)) ?? [:] }
        guard let tail else { return parseJSON(head) }
        return parseJSON(self.repairJSONPrefix(head)).addingMembers(
            parseJSON(self.repairJSONSuffix(tail))
        )
    }

    /// Cuts the start of a JSON text at its last comma, and closes the brackets that are open.
    private static func repairJSONPrefix(_ head: [UInt8]) -> [UInt8] {
        var (closers, cut) = ([UInt8](), (index: 0, closers: [UInt8]()))
        for index in self.indexesOutsideStrings(of: head, among: head.indices) {
            switch Unicode.Scalar(head[index]) {
            case "{": closers.append(UInt8(ascii: "}"))
            case "[": closers.append(UInt8(ascii: "]"))
            case "}", "]": _ = closers.popLast()
            case ",": cut = (index, closers)
            default: break
            }
        }
        return head[..<cut.index] + cut.closers.reversed()
    }

    /// Returns an object of the top-level members that are complete at the end of a JSON text.
    private static func repairJSONSuffix(_ tail: [UInt8]) -> [UInt8] {
        var (depth, start) = (0, tail.count)
        for index in self.indexesOutsideStrings(of: tail, among: tail.indices.reversed()) {
            switch Unicode.Scalar(tail[index]) {
            case "}", "]": depth += 1
            case "{", "[": depth -= 1
            case "," where depth == 1: start = index + 1
            default: break
            }
        }
        return [UInt8(ascii: "{")] + tail[start...]
    }

    /// Returns the indexes that are outside strings, given that the first one is.
    private static func indexesOutsideStrings(of bytes: [UInt8], among indexes: some Sequence<Int>)
        -> [Int]
    {
        var isInString = false
        return indexes.filter { index in
            guard bytes[index] == Self.quote else { return !isInString }
            let escapes = bytes[..<index].reversed().prefix { $0 == Self.backslash }.count
            if escapes.isMultiple(of: 2) { isInString.toggle() }
            return false
        }
    }
}
