public import JSON

/// The type information that CBOR and XML need about a service's shapes and that JSON lacks.
public struct ServiceWireSchema: Sendable {
    /// The namespace of the service's shapes, such as `com.amazonaws.cloudwatch`.
    public var namespace: String
    public var xmlNamespace: String
    /// The names of members that are times, or lists of times.
    public var timestampMembers: Set<String>
    /// The names of members that are maps.
    public var mapMembers: Set<String>
    /// The shapes of errors by their codes, or by `Operation.Code`, where the two differ.
    public var errorShapes: [String: String]

    public init(
        namespace: String,
        xmlNamespace: String,
        timestampMembers: Set<String>,
        mapMembers: Set<String>,
        errorShapes: [String: String]
    ) {
        self.namespace = namespace
        self.xmlNamespace = xmlNamespace
        self.timestampMembers = timestampMembers
        self.mapMembers = mapMembers
        self.errorShapes = errorShapes
    }
}

/// A call to a service that supports CBOR, JSON 1.0 and the query protocol.
///
/// It exposes the input as JSON and encodes the response in the request's protocol.
public struct MultiProtocolRequest: Sendable {
    private let wire: AWSServiceRequest.BodyFormat
    private let model: ServiceWireSchema
    public let operation: String
    /// The decoded input, or nil if the body is malformed or has too many values.
    ///
    /// In the query protocol, all leaves are strings.
    public let input: JSONValue?

    public init(_ call: AWSServiceRequest, _ model: ServiceWireSchema) {
        self.model = model
        self.wire = call.bodyFormat
        switch self.wire {
        case .cbor:
            self.operation = call.segments.last ?? ""
            let decoded = call.hasTooManyValues ? nil : try? CBOR.decode(call.body)
            let json = decoded?.length == call.body.count ? decoded?.item.json : nil
            self.input = call.body.isEmpty ? [:] : json?.members != nil ? json : nil
        case .json:
            self.operation = call.operation
            self.input = call.json
        case .query:
            let form =
                call.hasTooManyValues ? nil : AWSServiceRequest.Parameter.parseList(call.body[...])
            let parameters = call.query + (form ?? [])
            self.operation = parameters.first { $0.name == "Action" }?.value ?? ""
            self.input = form == nil ? nil : QueryProtocolDecoder.decodeParameters(parameters)
        }
    }

    /// Encodes a successful response.
    ///
    /// The operation must be a known one, because its name becomes an XML element name.
    public func makeReply(_ output: JSONValue, requestID: String) -> ServiceReply {
        guard self.wire == .query else { return self.encodeReply(output, status: 200) }
        let content: JSONValue = [
            self.operation + "Result": output,
            "ResponseMetadata": ["RequestId": .string(requestID)],
        ]
        let xml = QueryXMLWriter(self.operation + "Response", content, self.model)
        return ServiceReply(status: 200, contentType: "text/xml", body: xml.bytes)
    }

    public func makeErrorReply(_ failure: ServiceFailure, requestID: String) -> ServiceReply {
        let fault = failure.status < 500 ? "Sender" : "Receiver"
        guard self.wire == .query else {
            let (shapes, name) = (self.model.errorShapes, failure.code)
            let shape = shapes[self.operation + "." + name] ?? shapes[name] ?? name
            let type = self.model.namespace + "#" + shape
            let json: JSONValue = ["__type": .string(type), "message": .string(failure.message)]
            var reply = self.encodeReply(json, status: failure.status)
            // SDKs show the query protocol's error code, regardless of the protocol in use.
            let code = AWSServiceRequest.Parameter("x-amzn-query-error", failure.code + ";" + fault)
            reply.headers.append(code)
            return reply
        }
        let error: JSONValue = [
            "Type": .string(fault), "Code": .string(failure.code),
            "Message": .string(failure.message),
        ]
        let xml = QueryXMLWriter(
            "ErrorResponse",
            ["Error": error, "RequestId": .string(requestID)],
            self.model
        )
        return ServiceReply(status: failure.status, contentType: "text/xml", body: xml.bytes)
    }

    private func encodeReply(_ json: JSONValue, status: Int) -> ServiceReply {
        guard self.wire == .cbor else { return ServiceReply(json, .json10, status: status) }
        let body = CBOR(json, times: self.model.timestampMembers).encoded
        var reply = ServiceReply(status: status, contentType: "application/cbor", body: body)
        reply.headers = [AWSServiceRequest.Parameter("smithy-protocol", "rpc-v2-cbor")]
        return reply
    }
}
