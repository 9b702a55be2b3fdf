/// How a request ended for its client; every count of the gateway's traffic uses this definition.
enum ClientOutcome {
    case success
    /// A client error, such as a failed condition or an invalid request.
    case rejected
    /// A server error, throttling, an injected error, or no response.
    case error

    /// `status` is nil if the client got no response.
    init(status: Int?, isError: Bool) {
        guard let status, !isError else {
            self = .error
            return
        }
        self = status < 400 ? .success : .rejected
    }
}
