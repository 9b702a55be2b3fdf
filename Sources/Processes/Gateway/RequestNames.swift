import JSON

/// What a request of DynamoDB names, for errors that the gateway answers with by itself.
enum RequestNames {
    /// What stands behind the last dot of `X-Amz-Target`.
    static func operation(of target: ArraySlice<UInt8>) -> String {
        String(decoding: target.split(separator: UInt8(ascii: ".")).last ?? [], as: UTF8.self)
    }

    /// Also those of a batch or a transaction, and those that are named by their ARNs.
    static func tables(in bytes: [UInt8], body: Range<Int>) -> Set<String> {
        guard let json = try? JSONValue(parsing: bytes, in: body) else { return [] }
        let actions = (json["TransactItems"]?.array ?? []).flatMap { $0.members ?? [] }.map(\.value)
        let names =
            ([json] + actions).compactMap { $0["TableName"]?.string }
            + (json["RequestItems"]?.members ?? []).map(\.name)
        return Set(
            names.prefix(100).compactMap { $0.split(separator: "/").last }
                .filter { $0.utf8.count <= 255 }.map(String.init)
        )
    }
}
