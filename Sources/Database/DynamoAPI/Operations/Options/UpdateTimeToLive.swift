import HTTP
import JSON

extension ServiceOperation {
    public static let updateTimeToLive = ServiceOperation(
        "UpdateTimeToLive",
        "leaders sweep; see `ttl-sweep`",
        members: "TableName string, TimeToLiveSpecification!"
    ) { tree in
        let specification = tree.structure("TimeToLiveSpecification")
        let change = TableOptionOperation.updateTimeToLive(
            table: tree.table,
            attribute: Array((specification?.string("AttributeName") ?? "").utf8),
            isEnabled: specification?.bool("Enabled") ?? false
        )
        return .table(.option(change))
    }
}

extension OperationResponse {
    public static func timeToLiveChanged(
        attribute: [UInt8],
        isEnabled: Bool
    ) -> OperationResponse {
        .preencoded { writer in
            writer.beginObject("TimeToLiveSpecification")
            writer.member("Enabled", isEnabled)
            writer.member("AttributeName", attribute)
            writer.endObject()
        }
    }
}
