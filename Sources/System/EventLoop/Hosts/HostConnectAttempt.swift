import CUV

/// One attempt to resolve, connect to and authenticate a port of a ``HostPortMap``.
final class HostConnectAttempt {
    private let connection: TCPConnection
    private let host: String
    private let port: UInt16
    private var done: ((Result<TCPConnection, LoopError>) -> Void)?
    private var timer: LoopTimer?

    init(
        _ connection: TCPConnection,
        to host: String,
        port: UInt16,
        _ done: @escaping (Result<TCPConnection, LoopError>) -> Void
    ) {
        self.connection = connection
        self.host = host
        self.port = port
        self.done = done
    }

    func start(using directory: HostPortMap) {
        let state = self.connection.state
        self.timer = LoopTimer.start(state, after: HostPortMap.timeout, every: nil) {
            self.fail(UV_ETIMEDOUT.rawValue)
        }
        directory.names.resolve(self.host, on: state) { response in
            switch response {
            case .success(let address):
                ConnectRequest(self.connection, address, self.port, wantsOwnUser: false) {
                    self.handleConnectResult($0, directory: directory)
                }.submit()
            case .failure(let error):
                // Report asynchronously, so that callers always see the same order of events.
                _ = LoopTimer.start(state, after: 0, every: nil) { self.finish(.failure(error)) }
            }
        }
    }

    private func handleConnectResult(
        _ result: Result<TCPConnection, LoopError>,
        directory: HostPortMap
    ) {
        if case .failure(let error) = result { return self.fail(error.code) }
        self.connection.onClose = { reason in
            guard let reason, reason.isKeyMismatch else { return self.fail(UV_ECONNRESET.rawValue) }
            let text = "\(self.host):\(self.port) does not have the same key"
            self.finish(.failure(LoopError(code: reason.code, description: text)))
        }
        self.connection.startHandshake(directory.cipher(true)) {
            self.connection.onClose = nil
            self.finish(.success(self.connection))
        }
    }

    private func fail(_ code: Int32) {
        self.finish(.failure(LoopError(code, while: "connect to \(self.host):\(self.port)")))
    }

    private func finish(_ result: Result<TCPConnection, LoopError>) {
        guard let done = self.done.take() else { return }
        self.timer?.cancel()
        if case .failure = result { self.connection.abort() }
        done(result)
    }
}

/// The inbound connections on a ``HostPortMap`` port that have not authenticated yet.
final class PendingHandshakes {
    /// The limit at which the oldest connection is dropped; it fits all peers of the largest
    /// cluster.
    private static let countMax = 512

    private let directory: HostPortMap
    private var waiting: [TCPConnection] = []

    init(_ directory: HostPortMap) { self.directory = directory }

    /// Calls `admitted` if the connection's handshake succeeds in time.
    func authenticate(_ connection: TCPConnection, admitted: @escaping () -> Void) {
        if self.waiting.count >= Self.countMax { self.waiting.removeFirst().abort() }
        self.waiting.append(connection)
        let timer = LoopTimer.start(connection.state, after: HostPortMap.timeout, every: nil) {
            connection.abort()
        }
        let forget = {
            timer.cancel()
            self.waiting.removeAll { $0 === connection }
        }
        connection.onClose = { _ in forget() }
        connection.startHandshake(self.directory.cipher(false)) {
            connection.onClose = nil
            forget()
            admitted()
        }
    }
}
