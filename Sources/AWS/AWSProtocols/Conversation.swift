public import JSON

/// What JSON does not tell of a service's shapes, and CBOR and XML have to.
public struct ServiceModel: Sendable {
    /// Of its shapes: `com.amazonaws.cloudwatch`.
    public var namespace: String
    public var xmlNamespace: String
    /// The names of members that are times, or lists of times.
    public var times: Set<String>
    /// The names of members that are maps.
    public var maps: Set<String>
    /// The shapes of errors by their codes, or by `Operation.Code`, where the two differ.
    public var errorShapes: [String: String]

    public init(
        namespace: String,
        xmlNamespace: String,
        times: Set<String>,
        maps: Set<String>,
        errorShapes: [String: String]
    ) {
        self.namespace = namespace
        self.xmlNamespace = xmlNamespace
        self.times = times
        self.maps = maps
        self.errorShapes = errorShapes
    }
}

/// A call of a service that speaks CBOR, JSON 1.0 and the query protocol alike: its input as JSON,
/// and answers in the protocol in which it came.
public struct Conversation: Sendable {
    private enum Wire { case cbor, json, query }

    private let wire: Wire
    private let model: ServiceModel
    public let operation: String
    /// Nil when the body cannot be read; of the query protocol all leaves are texts.
    public let input: JSONValue?

    public init(_ call: ServiceCall, _ model: ServiceModel) {
        self.model = model
        let segments = call.segments
        if segments.dropLast().last == "operation", let operation = segments.last {
            self.wire = .cbor
            self.operation = operation
            var reader = CBORReader(call.body[...])
            let json = call.body.isEmpty ? [:] : (try? reader.next())?.json
            self.input = reader.rest.isEmpty && json?.members != nil ? json : nil
        } else if !call.target.isEmpty {
            self.wire = .json
            self.operation = call.operation
            self.input = call.json
        } else {
            let parameters = call.query + ServiceCall.Parameter.list(call.body[...])
            self.wire = .query
            self.operation = parameters.first { $0.name == "Action" }?.value ?? ""
            self.input = QueryForm.json(parameters)
        }
    }

    /// The answer of an operation that is known: its name becomes one of XML.
    public func reply(_ output: JSONValue, id: String) -> ServiceReply {
        guard self.wire == .query else { return self.document(output, status: 200) }
        let content: JSONValue = [
            self.operation + "Result": output, "ResponseMetadata": ["RequestId": .string(id)],
        ]
        let xml = QueryXML(self.operation + "Response", content, self.model)
        return ServiceReply(status: 200, contentType: "text/xml", body: xml.bytes)
    }

    public func reply(_ failure: ServiceFailure, id: String) -> ServiceReply {
        let fault = failure.status < 500 ? "Sender" : "Receiver"
        guard self.wire == .query else {
            let (shapes, name) = (self.model.errorShapes, failure.code)
            let shape = shapes[self.operation + "." + name] ?? shapes[name] ?? name
            let type = self.model.namespace + "#" + shape
            let json: JSONValue = ["__type": .string(type), "message": .string(failure.message)]
            var reply = self.document(json, status: failure.status)
            // SDKs show the code of the query protocol, whatever they speak.
            let code = ServiceCall.Parameter("x-amzn-query-error", failure.code + ";" + fault)
            reply.headers.append(code)
            return reply
        }
        let error: JSONValue = [
            "Type": .string(fault), "Code": .string(failure.code),
            "Message": .string(failure.message),
        ]
        let xml = QueryXML("ErrorResponse", ["Error": error, "RequestId": .string(id)], self.model)
        return ServiceReply(status: failure.status, contentType: "text/xml", body: xml.bytes)
    }

    private func document(_ json: JSONValue, status: Int) -> ServiceReply {
        guard self.wire == .cbor else { return ServiceReply(json, .json10, status: status) }
        let body = CBOR(json, times: self.model.times).encoded
        var reply = ServiceReply(status: status, contentType: "application/cbor", body: body)
        reply.headers = [ServiceCall.Parameter("smithy-protocol", "rpc-v2-cbor")]
        return reply
    }
}
