import CommandKit
import EventLoop
import HTTP
import JSON

/// Sends each request of a ``LoadClient`` once to an endpoint, where faults hit it like any other.
@MainLoop final class LoadSender {
    /// A GetItem or a PutItem.
    struct Request {
        var body: JSONValue
        var isRead: Bool
        var namesRegion = false
        var isMarked = false
        var usesOwnConnection = false
    }

    private(set) var inFlight = 0
    /// Whether a health check is in flight.
    var isChecking = false
    private let region: String
    private let port: UInt16
    private let isGlobal: Bool
    private let unsent: UnsentRequestReporter?
    private let loop: EventLoop
    private var pool: KeepAlivePool
    private var isClosed = false

    /// `unsent` counts the requests that the endpoint never saw.
    ///
    /// The sender of a global endpoint reconnects after a timeout or a server error, because DNS
    /// cannot move an open connection.
    init(
        region: String,
        port: UInt16,
        isGlobal: Bool,
        unsent: UnsentRequestReporter?,
        on loop: EventLoop
    ) {
        (self.region, self.port, self.isGlobal, self.unsent) = (region, port, isGlobal, unsent)
        (self.loop, self.pool) = (loop, KeepAlivePool(loop))
    }

    /// Sends a request; `done` receives a failure if no response arrives in time.
    func send(
        _ request: Request,
        until deadline: UInt64,
        done: @escaping (Result<ReceivedResponse, HTTPFailure>) -> Void
    ) {
        let operation = request.isRead ? "GetItem" : "PutItem"
        var builder = HTTPRequestBuilder.dynamoDB(operation, host: "127.0.0.1:\(self.port)")
        if self.isGlobal || request.namesRegion {
            // A global endpoint reads the client's region from the credential scope.
            let scope = "local/20260101/\(self.region)/dynamodb/aws4_request"
            builder.setHeader(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=\(scope), SignedHeaders=host, Signature=0"
            )
        }
        if request.isMarked { builder.setHeader("x-atoll-control", "1") }
        let pool = request.usesOwnConnection ? KeepAlivePool(self.loop) : self.pool
        let bytes = builder.serialize(body: request.body.serialized())
        let timeout = deadline - min(deadline, self.loop.now)
        self.inFlight += 1
        pool.startRequest(bytes, port: self.port, timeout: timeout) { result, _ in
            self.inFlight -= 1
            if case .failure(let failure) = result, failure.isUnreachable {
                self.unsent?.countFailure(in: self.region)
            }
            if self.isGlobal, pool === self.pool, Self.isRegionFailing(result) { self.reconnect() }
            done(result)
            if pool !== self.pool || self.isClosed { pool.closeIdleConnections() }
        }
    }

    /// Sends all later requests on new connections.
    func reconnect() {
        exchange(&self.pool, with: KeepAlivePool(self.loop)).closeIdleConnections()
    }

    /// A connection that was closed or never opened says nothing about the other ones.
    private static func isRegionFailing(_ result: Result<ReceivedResponse, HTTPFailure>) -> Bool {
        switch result {
        case .success(let response): response.status >= 500
        case .failure(let failure): failure == .timedOut
        }
    }

    /// Closes the idle connections now, and the others when their requests end.
    func close() {
        self.isClosed = true
        self.pool.closeIdleConnections()
    }
}
