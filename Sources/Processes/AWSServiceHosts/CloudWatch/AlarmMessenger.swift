import CommandKit
import EventLoop
import HTTP
import HTTPClient
import JSON

/// Posts the messages of alarms' actions: each once, and to one address in their order.
@MainLoop final class AlarmMessenger {
    private struct Letter {
        var address: LocalAddress
        var message: JSONValue
        var done: (_ failure: String?) -> Void
    }

    private static let waitingMax = 1_000
    private static let underWayMax = 16
    /// As long as SNS waits for a subscriber.
    private static let patience: UInt64 = 15_000_000_000

    private let loop: EventLoop
    private var waiting: [Letter] = []
    private var underWay: [LocalAddress] = []

    init(_ loop: EventLoop) { self.loop = loop }

    /// `done` hears why the message was not taken; nil when it was.
    func post(
        _ message: JSONValue,
        to address: LocalAddress,
        done: @escaping (_ failure: String?) -> Void
    ) {
        guard self.waiting.count < Self.waitingMax else {
            return done("the queue is full (\(Self.waitingMax) notifications)")
        }
        self.waiting.append(Letter(address: address, message: message, done: done))
        self.goOn()
    }

    private func goOn() {
        while self.underWay.count < Self.underWayMax,
            let next = self.waiting.firstIndex(where: { !self.underWay.contains($0.address) })
        {
            self.send(self.waiting.remove(at: next))
        }
    }

    private func send(_ letter: Letter) {
        let address = letter.address
        let host = "127.0.0.1:\(address.port)"
        var request = HTTPRequestBuilder(method: "POST", target: address.path, host: host)
        request.setHeader("Content-Type", "text/plain; charset=UTF-8")
        request.setHeader("x-amz-sns-message-type", "Notification")
        request.setHeader("Connection", "close")
        // The status is all that counts, and small servers do not say how long their body is.
        var line: [UInt8] = []
        self.underWay.append(address)
        self.loop.ask(
            port: address.port,
            ofAnyUser: true,
            request.bytes(body: letter.message.serialized()),
            patience: Self.patience,
            read: { bytes in
                line += bytes.prefix(12)
                return line.count >= 12
            },
            done: { failure in
                let status = Int(String(decoding: line.prefix(12).dropFirst(9), as: UTF8.self))
                let refusal = status.map { "status \($0)" } ?? HTTPFailure.malformed.description
                let why = failure.map { HTTPFailure($0).description } ?? refusal
                let isTaken = failure == nil && (200..<300).contains(status ?? 0)
                self.underWay.removeAll { $0 == address }
                letter.done(isTaken ? nil : "\(address.text): \(why)")
                self.goOn()
            }
        )
    }
}
