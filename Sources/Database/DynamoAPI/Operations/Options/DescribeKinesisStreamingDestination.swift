import HTTP
import JSON

extension ServiceOperation {
    public static let describeKinesisStreamingDestination = ServiceOperation(
        "DescribeKinesisStreamingDestination",
        "per region",
        members: "TableName string"
    ) { tree in .table(.option(.describeKinesis(table: tree.table))) }
}

extension OperationResponse {
    public static func kinesisDestinations(
        _ destinations: [KinesisDestination],
        table: String
    ) -> OperationResponse {
        .encodedJSONObject { writer in
            writer.writeMember("TableName", table)
            writer.writeObjectArray("KinesisDataStreamDestinations", destinations) {
                writer,
                destination in
                writer.writeMember("StreamArn", destination.stream)
                writer.writeMember("DestinationStatus", destination.status.name)
                guard destination.isPrecisionExplicit else { return }
                writer.writeTimestampPrecision(destination.precision)
            }
        }
    }
}
