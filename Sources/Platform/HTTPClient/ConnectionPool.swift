import EventLoop
import HTTP

/// Keeps connections open between idempotent requests, by port.
///
/// A request never waits for a connection: it takes an idle one or opens another. The last
/// connection to a port stays until its server closes it, so ``EventLoop/run()`` does not return.
final class ConnectionPool {
    private static let idlePerPortMax = 3
    private static let idleMax = 384
    /// A connection that only a burst needed is closed after this many nanoseconds.
    private static let surplusLifetime: UInt64 = 5_000_000_000

    private let loop: EventLoop
    /// The idle connections to each port, the most recently used last.
    private var idle: [UInt16: [Connection]] = [:]
    private var idleCount = 0

    private final class Connection {
        let tcp: TCPConnection
        /// The request in flight; nil while the connection is idle.
        var call: PooledRequest?
        var idleSince: UInt64 = 0

        init(_ tcp: TCPConnection) { self.tcp = tcp }
    }

    private final class PooledRequest {
        let request: [UInt8]
        let port: UInt16
        let startedAt: UInt64
        var sentAt: UInt64 = 0
        /// Nil once the call has ended.
        var done: ((HTTPResult) -> Void)?
        var timer: LoopTimer?
        var connection: Connection?
        /// Whether the connection came from the pool, so that it may have been dead already.
        var isReused = false
        var reader = ResponseReader()

        init(_ request: [UInt8], port: UInt16, startedAt: UInt64) {
            (self.request, self.port, self.startedAt) = (request, port, startedAt)
        }
    }

    init(_ loop: EventLoop) { self.loop = loop }

    /// Sends a request, and calls `done` exactly once, from the loop.
    ///
    /// If a reused connection ends before the response, the request is sent once more on a new
    /// connection. `timeout` is in nanoseconds and covers both attempts.
    func send(
        _ request: [UInt8],
        port: UInt16,
        timeout: UInt64,
        done: @escaping (HTTPResult) -> Void
    ) {
        let call = PooledRequest(request, port: port, startedAt: self.loop.now)
        call.done = done
        call.timer = self.loop.startTimer(afterNanoseconds: timeout) {
            // The host may have moved, and each of its connections would cost another timeout.
            for connection in self.idle[port] ?? [] {
                self.discardConnection(connection, port: port)
            }
            self.completeRequest(call, with: .failure(.timedOut))
        }
        guard let connection = self.idle[port]?.popLast() else { return self.connect(call) }
        self.idleCount -= 1
        if let old = self.idle[port]?.first, call.startedAt > old.idleSince + Self.surplusLifetime {
            self.discardConnection(old, port: port)
        }
        call.isReused = true
        self.writeRequest(call, to: connection)
    }

    private func connect(_ call: PooledRequest) {
        let port = call.port
        call.isReused = false
        self.loop.connect(port: port) { result in
            switch result {
            case .success(let tcp):
                guard call.done != nil else { return tcp.abort() }
                let connection = Connection(tcp)
                tcp.onRead = { self.handleResponseBytes($0, from: connection, port: port) }
                tcp.onClose = { _ in self.handleClose(connection, port: port) }
                self.writeRequest(call, to: connection)
            case .failure(let error):
                let failure = error.isTimeout ? .timedOut : HTTPFailure(.unreachable(error))
                self.completeRequest(call, with: .failure(failure))
            }
        }
    }

    private func writeRequest(_ call: PooledRequest, to connection: Connection) {
        (connection.call, call.connection, call.sentAt) = (call, connection, self.loop.now)
        connection.tcp.write(call.request)
    }

    private func handleResponseBytes(
        _ bytes: UnsafeRawBufferPointer,
        from connection: Connection,
        port: UInt16
    ) {
        guard let call = connection.call else {
            return self.discardConnection(connection, port: port)
        }
        do throws(HTTPError) {
            guard var response = try call.reader.read(bytes) else { return }
            response.arrivedAt = self.loop.now
            if response.message.keepsAlive, self.idleCount < Self.idleMax,
                self.idle[port]?.count ?? 0 < Self.idlePerPortMax
            {
                (connection.call, call.connection) = (nil, nil)
                connection.idleSince = response.arrivedAt
                self.idle[port, default: []].append(connection)
                self.idleCount += 1
            }
            let timed = HTTPClientResponse(response, startedAt: call.startedAt, sentAt: call.sentAt)
            self.completeRequest(call, with: .success(timed))
        } catch {
            self.completeRequest(call, with: .failure(.malformed))
        }
    }

    private func handleClose(_ connection: Connection, port: UInt16) {
        guard let call = connection.call.take() else {
            return self.discardConnection(connection, port: port)
        }
        guard call.isReused else { return self.completeRequest(call, with: .failure(.closed)) }
        (call.connection, call.reader) = (nil, ResponseReader())
        self.connect(call)
    }

    /// Closes a connection that has no request in flight.
    private func discardConnection(_ connection: Connection, port: UInt16) {
        connection.tcp.abort()
        guard let index = self.idle[port]?.firstIndex(where: { $0 === connection }) else { return }
        self.idle[port]?.remove(at: index)
        self.idleCount -= 1
    }

    /// Reports the result, and closes the call's connection unless the pool has taken it back.
    private func completeRequest(_ call: PooledRequest, with result: HTTPResult) {
        guard let done = call.done.take() else { return }
        call.timer.take()?.cancel()
        if let connection = call.connection.take() {
            connection.call = nil
            connection.tcp.abort()
        }
        done(result)
    }
}
