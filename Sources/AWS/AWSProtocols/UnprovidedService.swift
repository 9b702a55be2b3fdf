import JSON

/// The error for a call to an AWS service that nothing provides.
///
/// It is a client error in the call's own protocol, so SDKs show it and do not retry.
public enum UnprovidedService {
    public static let code = "AtollServiceNotProvided"

    /// The REST services other than S3 that use XML, by signing name; the rest use JSON.
    private static let restXMLServices = ["route53", "cloudfront"]

    /// `service` is the signing name, and `contentType` that of the request.
    public static func makeReply(service: String, contentType: String, message: String)
        -> ServiceReply
    {
        let failure = ServiceFailure(self.code, message)
        let error: JSONValue = ["Code": .string(self.code), "Message": .string(message)]
        // An object's content type says nothing about S3's protocol.
        if service == "s3" || service.hasPrefix("s3-") || service == "s3express" {
            return self.makeXMLReply("Error", error, status: failure.status)
        }
        if service == "ec2" {
            let errors: JSONValue = ["Errors": ["Error": error]]
            return self.makeXMLReply("Response", errors, status: failure.status)
        }
        if contentType.hasPrefix("application/x-www-form-urlencoded")
            || self.restXMLServices.contains(service)
        {
            return self.makeXMLReply("ErrorResponse", ["Error": error], status: failure.status)
        }
        let cbor = "application/cbor"
        guard contentType.hasPrefix(cbor) else { return ServiceReply(failure, .restJSON) }
        let members: JSONValue = ["__type": .string(self.code), "message": .string(message)]
        let body = CBOR(members, times: []).encoded
        var reply = ServiceReply(status: failure.status, contentType: cbor, body: body)
        reply.headers = [AWSServiceRequest.Parameter("smithy-protocol", "rpc-v2-cbor")]
        return reply
    }

    private static func makeXMLReply(_ root: String, _ content: JSONValue, status: Int)
        -> ServiceReply
    {
        let schema = ServiceWireSchema(
            namespace: "",
            xmlNamespace: "",
            timestampMembers: [],
            mapMembers: [],
            errorShapes: [:]
        )
        let body = QueryXMLWriter(root, content, schema).bytes
        return ServiceReply(status: status, contentType: "text/xml", body: body)
    }
}
