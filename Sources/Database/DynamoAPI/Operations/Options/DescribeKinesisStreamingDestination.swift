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
        .preencoded { writer in
            writer.member("TableName", table)
            writer.objects("KinesisDataStreamDestinations", destinations) { writer, destination in
                writer.member("StreamArn", destination.stream)
                writer.member("DestinationStatus", destination.status.name)
                writer.write(destination.precision)
            }
        }
    }
}
