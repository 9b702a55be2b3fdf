import HTTP
import JSON

extension ServiceOperation {
    public static let describeEndpoints = ServiceOperation(
        "DescribeEndpoints",
        "returns the address of the request",
        .control
    ) { (reader) throws(ServiceError) in
        let shape = SharedShapes.structure("DescribeEndpointsRequest", "")
        _ = try RequestTree(&reader, shape, namesTable: false)
        let address = reader.endpoint?.address ?? ""
        return .immediate(
            .preencoded { writer in
                writer.objects("Endpoints", [address]) { writer, address in
                    writer.member("Address", address)
                    writer.member("CachePeriodInMinutes", 1_440)
                }
            }
        )
    }
}
