import HTTP
import JSON

extension ServiceOperation {
    public static let describeTimeToLive = ServiceOperation(
        "DescribeTimeToLive",
        "current status",
        members: "TableName string"
    ) { tree in .table(.option(.describeTimeToLive(table: tree.table))) }
}

extension OperationResponse {
    public static func timeToLive(_ timeToLive: TimeToLive?) -> OperationResponse {
        .encodedJSONObject { writer in
            writer.beginObject("TimeToLiveDescription")
            writer.writeMember("TimeToLiveStatus", (timeToLive?.status ?? .disabled).name)
            if let timeToLive, timeToLive.status != .disabled {
                writer.writeMember("AttributeName", timeToLive.attribute)
            }
            writer.endObject()
        }
    }
}

extension TimeToLive.Status {
    fileprivate var name: String {
        switch self {
        case .enabling: "ENABLING"
        case .enabled: "ENABLED"
        case .disabling: "DISABLING"
        case .disabled: "DISABLED"
        }
    }
}
