import EventLoop
import Primitives

/// The proxy's connection to a copy, which serves one customer's connection.
final class CopyConnection {
    /// The idle time after which a connection is replaced, well below any usual server's timeout.
    ///
    /// A request that crosses the server's close would fail, because it cannot be sent again.
    private static let idleMax: Nanoseconds = 500_000_000

    var responses = MessageStream()
    /// The socket; nil until it is connected.
    private(set) var tcp: TCPConnection?
    private(set) var isClosed = false
    private let port: UInt16
    private var lastRead: Nanoseconds = 0
    private var onChange: (() -> Void)?

    init(port: UInt16, on loop: EventLoop, onChange: @escaping () -> Void) {
        self.port = port
        self.onChange = onChange
        loop.connect(to: .localhost, port: port) { result in
            guard case .success(let tcp) = result else { return self.didClose(isOrderly: false) }
            guard self.onChange != nil else { return tcp.abort() }
            self.tcp = tcp
            tcp.onRead = {
                self.lastRead = loop.now
                self.responses.append($0)
                self.notify()
            }
            tcp.onDrain = { self.notify() }
            tcp.onClose = { self.didClose(isOrderly: $0 == nil) }
            self.notify()
        }
    }

    func isReusable(for port: UInt16, now: Nanoseconds) -> Bool {
        port == self.port && self.tcp?.isOpen == true && self.responses.unreadBytes == 0
            && now - self.lastRead < Self.idleMax
    }

    /// Whether the copy did not accept the connection.
    var wasRefused: Bool { self.isClosed && self.tcp == nil }

    /// Ends the output, as a customer who leaves does, and passes on the status of any response.
    func awaitLateResponse(_ done: @escaping (_ status: Int?) -> Void) {
        self.tcp?.shutDownOutput()
        self.onChange = {
            var status: Int?
            var hasEnded = self.isClosed
            do {
                while status ?? 0 < 200,
                    let head = try self.responses.readResponseHead(isForHEAD: true)
                {
                    status = head.status
                }
            } catch {
                hasEnded = true
            }
            guard hasEnded || status ?? 0 >= 200 else { return }
            self.close()
            done(status.flatMap { $0 >= 200 ? $0 : nil })
        }
        self.notify()
    }

    func close() {
        self.onChange = nil
        self.tcp?.abort()
    }

    private func didClose(isOrderly: Bool) {
        (self.isClosed, self.responses.hasEnded) = (true, isOrderly)
        self.notify()
    }

    private func notify() { if let onChange = self.onChange { onChange() } }
}
