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
    private var connections: [BlockingConnection] = []

    init(ports: [UInt16]) { self.ports = ports }

    /// The answers to the first of the requests; a node that fails is left for the next one.
    mutating func ask(_ requests: [(operation: String, body: [UInt8])]) -> [Answer] {
        precondition(requests.count <= Self.widthMax)
        guard !self.ports.isEmpty else { return [] }
        let (port, timeout) = (self.ports[self.node], Self.timeoutMilliseconds)
        var answers: [Answer] = []
        do {
            while self.connections.count < requests.count {
                self.connections.append(try .init(port: port, timeoutMilliseconds: timeout))
            }
            for (connection, request) in zip(self.connections, requests) {
                let head = HTTPRequestBuilder.dynamoDB(request.operation, host: "127.0.0.1")
                try connection.send(head.bytes(body: request.body), timeout)
            }
            for connection in self.connections.prefix(requests.count) {
                guard let response = try connection.receive(timeout) else { break }
                answers.append((response.status, response.json ?? .null))
            }
        } catch {
            self.connections = []
        }
        if answers.count < requests.count || answers.contains(where: { $0.status >= 500 }) {
            self.connections = []
            self.node = (self.node + 1) % self.ports.count
        }
        return answers
    }
}
