package import EventLoop
import HTTP

extension EventLoop {
    /// Runs until the condition holds; false when a minute did not suffice.
    package func run(until condition: @escaping () -> Bool) -> Bool {
        let deadline = self.now + 60_000_000_000
        let timer = self.startTimer(afterNanoseconds: 0, everyNanoseconds: 1_000_000) {
            if condition() || self.now > deadline { self.stop() }
        }
        self.run()
        timer.cancel()
        return condition()
    }
}

/// A connection of a test: sends bytes, collects answers if they are HTTP, and sees its end.
package final class FakeClient {
    package struct Response: Equatable {
        package var status: Int
        package var body: String
        package var head: String
    }

    package private(set) var responses: [Response] = []
    package private(set) var isClosed = false
    package private(set) var tcp: TCPConnection?
    private var queued: [UInt8] = []
    private var parser = ResponseParser()

    package init(port: UInt16, on loop: EventLoop) {
        loop.connect(port: port) { result in
            guard case .success(let tcp) = result else {
                self.isClosed = true
                return
            }
            self.tcp = tcp
            tcp.onRead = { self.received($0) }
            tcp.onClose = { _ in self.isClosed = true }
            tcp.write(self.queued)
        }
    }

    package func send(_ bytes: [UInt8]) {
        if let tcp = self.tcp { tcp.write(bytes) } else { self.queued += bytes }
    }

    private func received(_ bytes: UnsafeRawBufferPointer) {
        self.parser.append(bytes)
        while let response = try? self.parser.next() {
            self.responses.append(
                Response(
                    status: response.status,
                    body: String(decoding: self.parser.bytes[response.body], as: UTF8.self),
                    head: String(decoding: self.parser.bytes[response.head], as: UTF8.self)
                )
            )
        }
    }
}
