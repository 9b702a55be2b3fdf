import HTTP
import JSON

extension ServiceOperation {
    public static let listGlobalTables = ServiceOperation(
        "ListGlobalTables",
        "always empty",
        members: "ExclusiveStartGlobalTableName name, Limit integer(1..), RegionName string"
    ) { _ in
        .immediate(
            .encodedJSONObject { writer in
                writer.beginArray("GlobalTables")
                writer.endArray()
            }
        )
    }
}
