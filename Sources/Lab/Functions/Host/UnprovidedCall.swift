import AWSProtocols
import UserText

/// A function's request to an AWS service that nothing provides, or to a host outside this machine.
struct UnprovidedCall {
    /// The service's signing name, such as `sqs`, or the host of a proxied request.
    let target: String
    private let isProxied: Bool
    private let contentType: String

    init(_ request: IncomingRequest) {
        self.isProxied = !request.path.hasPrefix("/")
        self.contentType = request.header("content-type") ?? ""
        // The scope of a signature is `KEY/DATE/REGION/SERVICE/aws4_request`.
        let scope = (request.header("authorization") ?? "").split { "/,".contains($0) }
        let service = scope.firstIndex(of: "aws4_request").flatMap { scope[..<$0].last }
        let host = request.method == "CONNECT" ? request.path : request.header("host") ?? ""
        let operation = request.header("x-amz-target")?.prefix { $0 != "." }
        let name = self.isProxied ? host.prefix { $0 != ":" } : service ?? operation
        self.target = name.map { TextEscaper.escapeForTerminal($0) } ?? "an unknown service"
    }

    /// An error in the service's protocol, which SDKs do not retry.
    var response: OutgoingResponse {
        let reply = UnprovidedService.makeReply(
            service: self.target,
            contentType: self.isProxied ? "" : self.contentType,
            message:
                "Nothing provides \(self.target) in this experiment; add a service with provides"
        )
        return OutgoingResponse(
            status: self.isProxied ? 403 : reply.status,
            headers: [(name: "Content-Type", value: reply.contentType)]
                + reply.headers.map { (name: $0.name, value: $0.value) },
            body: reply.body
        )
    }
}
