import EventLoop
import HTTP
import JSON

/// What a client of the load is told.
struct LoadReply {
    var status: Int
    var headers: [UInt8]
    var body: [UInt8]

    /// A cache has answered by itself.
    var isHit: Bool { self.headers.firstRange(of: Array("x-atoll-cache: hit".utf8)) != nil }

    /// Another region was writing the item: the service is well, and says so.
    var isConflict: Bool {
        self.status != 200 && self.body.firstRange(of: Array("ReplicatedWriteConflict".utf8)) != nil
    }

    /// The name of the write whose item was read, empty where it has none; nil for no item.
    var write: String? {
        (try? JSONValue(parsing: self.body))?["Item"].map { $0["w"]?["S"]?.string ?? "" }
    }
}

/// A connection that is kept while it answers.
final class LoadConnection {
    private let loop: EventLoop
    private let port: UInt16
    private var socket: TCPConnection?
    private var parser = ResponseParser()
    private var done: ((LoadReply?) -> Void)?
    private var timer: LoopTimer?

    init(port: UInt16, on loop: EventLoop) {
        self.port = port
        self.loop = loop
    }

    /// `done` hears nil when no answer came in time; then this is of no use any more.
    func ask(_ question: [UInt8], until deadline: UInt64, _ done: @escaping (LoadReply?) -> Void) {
        self.done = done
        let rest = deadline - min(deadline, self.loop.now)
        self.timer = self.loop.timer(afterNanoseconds: rest) { self.end(nil) }
        if let socket = self.socket { return socket.write(question) }
        self.loop.connect(port: self.port) { result in
            guard self.done != nil, case .success(let socket) = result else {
                if case .success(let late) = result { late.abort() }
                return self.end(nil)
            }
            self.socket = socket
            socket.onRead = { self.read($0) }
            socket.onClose = { _ in
                self.socket = nil
                self.end(nil)
            }
            socket.write(question)
        }
    }

    private func read(_ bytes: UnsafeRawBufferPointer) {
        self.parser.append(bytes)
        guard let response = try? self.parser.next() else { return }
        self.end(
            LoadReply(
                status: response.status,
                headers: Array(self.parser.bytes[response.headers]),
                body: Array(self.parser.bytes[response.body])
            )
        )
    }

    private func end(_ reply: LoadReply?) {
        guard let done = self.done else { return }
        self.done = nil
        self.timer?.cancel()
        if reply == nil { self.close() }
        done(reply)
    }

    func close() {
        self.socket?.onClose = nil
        self.socket?.abort()
        self.socket = nil
    }
}
