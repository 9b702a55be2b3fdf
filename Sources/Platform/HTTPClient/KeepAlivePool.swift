public import EventLoop

/// Reuses connections for requests that must not be sent twice, such as writes.
///
/// A request takes an idle connection to its port or opens another. The caller limits the requests
/// in flight, and thereby the size of the pool.
public final class KeepAlivePool {
    private let loop: EventLoop
    private var idle: [UInt16: [KeepAliveConnection]] = [:]

    public init(_ loop: EventLoop) { self.loop = loop }

    /// Sends a request once, with a timeout in nanoseconds; `done` receives nil after any failure.
    public func send(
        _ request: [UInt8],
        port: UInt16,
        timeout: UInt64,
        done: @escaping (ReceivedResponse?) -> Void
    ) {
        let connection =
            self.idle[port]?.popLast() ?? KeepAliveConnection(port: port, on: self.loop)
        connection.send(request, until: self.loop.now + timeout) { response in
            if response != nil { self.idle[port, default: []].append(connection) }
            done(response)
        }
    }

    /// Closes the connections that have no request in flight.
    public func closeIdleConnections() {
        for connection in self.idle.values.joined() { connection.close() }
        self.idle = [:]
    }
}
