import DynamoAPI
import JSON
import RequestFaults

/// Extracts operation and table names from a DynamoDB request, for errors that the gateway returns
/// itself.
enum RequestNameParser {
    /// Returns the part of `X-Amz-Target` after the last dot.
    static func operationName(inTarget target: ArraySlice<UInt8>) -> String {
        String(decoding: target.split(separator: UInt8(ascii: ".")).last ?? [], as: UTF8.self)
    }

    /// Returns the body as a tree, or nil if it is malformed or both invalid and huge.
    static func parseBody(of operation: String, in bytes: [UInt8], body: Range<Int>) -> JSONValue? {
        guard RequestLimits.allowsTree(of: operation, body: body, in: bytes) else { return nil }
        return try? JSONValue(parsing: bytes, in: body)
    }

    /// Returns up to 100 tables, including those in batches, transactions and PartiQL.
    static func tableNames(of operation: String, in bytes: [UInt8], body: Range<Int>) -> Set<String>
    {
        guard let json = self.parseBody(of: operation, in: bytes, body: body) else { return [] }
        let tables = RequestSummary(operation: operation, body: json).tables
        return Set(tables.filter { $0.utf8.count <= 255 }.sorted().prefix(100))
    }
}
