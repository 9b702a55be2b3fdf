import CUV

/// One attempt to reach a port of a ``HostBook``: name, connection, handshake.
final class HostDial {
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

    func start(by book: HostBook) {
        let state = self.connection.state
        self.timer = LoopTimer.start(state, after: HostBook.patience, every: nil) {
            self.fail(UV_ETIMEDOUT.rawValue)
        }
        book.names.resolve(self.host, on: state) { answer in
            switch answer {
            case .success(let address):
                ConnectRequest(self.connection, address, self.port, wantsOwnUser: false) {
                    self.connected($0, book)
                }.submit()
            case .failure(let error):
                // Told from the loop, so that callers see one order of events.
                _ = LoopTimer.start(state, after: 0, every: nil) { self.end(.failure(error)) }
            }
        }
    }

    private func connected(_ result: Result<TCPConnection, LoopError>, _ book: HostBook) {
        if case .failure(let error) = result { return self.fail(error.code) }
        self.connection.onClose = { reason in
            guard let reason, reason.isOfOtherKey else { return self.fail(UV_ECONNRESET.rawValue) }
            let text = "\(self.host):\(self.port) does not have the same key"
            self.end(.failure(LoopError(code: reason.code, description: text)))
        }
        self.connection.shakeHands(book.cipher(true)) {
            self.connection.onClose = nil
            self.end(.success(self.connection))
        }
    }

    private func fail(_ code: Int32) {
        self.end(.failure(LoopError(code, while: "connect to \(self.host):\(self.port)")))
    }

    private func end(_ result: Result<TCPConnection, LoopError>) {
        guard let done = self.done.take() else { return }
        self.timer?.cancel()
        if case .failure = result { self.connection.abort() }
        done(result)
    }
}

/// The connections that have come to a port of a ``HostBook``, and proved nothing yet.
final class Strangers {
    /// Beyond these the oldest gives way: all other nodes of the largest cluster fit.
    private static let countMax = 512

    private let book: HostBook
    private var waiting: [TCPConnection] = []

    init(_ book: HostBook) { self.book = book }

    /// Calls `admitted` if the connection's handshake succeeds in time.
    func examine(_ connection: TCPConnection, admitted: @escaping () -> Void) {
        if self.waiting.count >= Self.countMax { self.waiting.removeFirst().abort() }
        self.waiting.append(connection)
        let timer = LoopTimer.start(connection.state, after: HostBook.patience, every: nil) {
            connection.abort()
        }
        let forget = {
            timer.cancel()
            self.waiting.removeAll { $0 === connection }
        }
        connection.onClose = { _ in forget() }
        connection.shakeHands(self.book.cipher(false)) {
            connection.onClose = nil
            forget()
            admitted()
        }
    }
}
