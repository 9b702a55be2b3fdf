import HTTP
import JSON

extension ServiceOperation {
    public static let describeEndpoints = ServiceOperation(
        "DescribeEndpoints",
        "returns the address of the request",
        .control
    ) { (reader) throws(ServiceError) in
        let shape = APIShapeDefinitions.parseStructure(
            named: "DescribeEndpointsRequest",
            members: ""
        )
        _ = try ValidatedRequestJSON(&reader, shape, namesTable: false)
        let address = reader.endpoint?.address ?? ""
        return .immediate(
            .encodedJSONObject { writer in
                writer.writeObjectArray("Endpoints", [address]) { writer, address in
                    writer.writeMember("Address", address)
                    writer.writeMember("CachePeriodInMinutes", 1_440)
                }
            }
        )
    }
}
