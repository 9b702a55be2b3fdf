import HTTP
import JSON

/// `ListTables`: a page of names.
public struct ListTablesRequest: Equatable, Sendable {
    /// Names up to and including this one are left out.
    public var exclusiveStart: String?
    /// 1…100.
    public var limit: Int

    public init(exclusiveStart: String? = nil, limit: Int = 100) {
        self.exclusiveStart = exclusiveStart
        self.limit = limit
    }
}

extension ServiceOperation {
    public static let listTables = ServiceOperation(
        "ListTables",
        "pages of up to 100 names",
        members: "ExclusiveStartTableName name, Limit integer(1..100)"
    ) { tree in
        let request = ListTablesRequest(
            exclusiveStart: tree.string(named: "ExclusiveStartTableName"),
            limit: tree.integer(named: "Limit") ?? 100
        )
        return .table(.list(request))
    }
}

extension OperationResponse {
    /// Returns a page of table names; `last` is set if more may follow.
    public static func tableNames(_ names: [String], last: String?) -> OperationResponse {
        .encodedJSONObject { writer in
            writer.writeArray("TableNames", names) { $0.writeString($1) }
            if let last { writer.writeMember("LastEvaluatedTableName", last) }
        }
    }
}
