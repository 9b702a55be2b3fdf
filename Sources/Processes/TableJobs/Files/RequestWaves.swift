import CommandKit
import EventLoop
import HTTP
import HTTPClient
import JSON

/// Asks one node of a region many things at once, each on a connection of its own.
struct RequestWaves {
    typealias Answer = (status: Int, json: JSONValue)

    static let widthMax = 32
    private static let timeoutMilliseconds = 10_000

    private let ports: [UInt16]
    private var node = 0
    private var sockets: [BlockingSocket] = []

    init(ports: [UInt16]) { self.ports = ports }

    /// The answers to the first of the requests; a node that fails is left for the next one.
    mutating func ask(_ requests: [(operation: String, body: [UInt8])]) -> [Answer] {
        precondition(requests.count <= Self.widthMax)
        guard !self.ports.isEmpty else { return [] }
        let (port, timeout) = (self.ports[self.node], Self.timeoutMilliseconds)
        var answers: [Answer] = []
        do {
            while self.sockets.count < requests.count {
                self.sockets.append(try BlockingSocket(port: port, timeoutMilliseconds: timeout))
            }
            for (socket, request) in zip(self.sockets, requests) {
                let head = HTTPRequestBuilder.dynamoDB(request.operation, host: "127.0.0.1")
                try socket.send(head.bytes(body: request.body), timeoutMilliseconds: timeout)
            }
            for socket in self.sockets.prefix(requests.count) {
                guard let answer = try Self.answer(from: socket) else { break }
                answers.append(answer)
            }
        } catch {
            self.sockets = []
        }
        if answers.count < requests.count || answers.contains(where: { $0.status >= 500 }) {
            self.sockets = []
            self.node = (self.node + 1) % self.ports.count
        }
        return answers
    }

    private static func answer(from socket: BlockingSocket) throws -> Answer? {
        var parser = ResponseParser()
        while true {
            let bytes = try socket.receive(timeoutMilliseconds: self.timeoutMilliseconds)
            guard !bytes.isEmpty else { return nil }
            parser.append(bytes)
            guard let response = try parser.next() else { continue }
            let json = try? JSONValue(parsing: parser.bytes, in: response.body)
            return (response.status, json ?? .null)
        }
    }
}
