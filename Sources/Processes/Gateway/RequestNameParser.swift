import JSON
import RequestFaults

/// Extracts operation and table names from a DynamoDB request, for errors that the gateway returns
/// itself.
enum RequestNameParser {
    /// Returns the part of `X-Amz-Target` after the last dot.
    static func operationName(inTarget target: ArraySlice<UInt8>) -> String {
        String(decoding: target.split(separator: UInt8(ascii: ".")).last ?? [], as: UTF8.self)
    }

    /// Returns up to 100 tables, including those in batches, transactions and PartiQL.
    static func tableNames(of operation: String, in bytes: [UInt8], body: Range<Int>) -> Set<String>
    {
        guard let json = try? JSONValue(parsing: bytes, in: body) else { return [] }
        let tables = RequestSummary(operation: operation, body: json).tables
        return Set(tables.filter { $0.utf8.count <= 255 }.sorted().prefix(100))
    }
}
