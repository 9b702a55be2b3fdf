import HTTP
import HTTPClient
import JSON

/// Sends many requests to one node of a region at once, each on its own connection.
struct ParallelNodeClient {
    typealias Response = (status: Int, json: JSONValue)

    static let concurrencyMax = 32
    private static let timeoutMilliseconds = 10_000

    private let ports: [UInt16]
    private var node = 0
    private var connections: [BlockingConnection] = []

    init(ports: [UInt16]) { self.ports = ports }

    /// Returns the responses to a prefix of the requests, and switches to the next node after a
    /// failure.
    mutating func send(_ requests: [(operation: String, body: [UInt8])]) -> [Response] {
        precondition(requests.count <= Self.concurrencyMax)
        guard !self.ports.isEmpty else { return [] }
        let (port, timeout) = (self.ports[self.node], Self.timeoutMilliseconds)
        var responses: [Response] = []
        do {
            while self.connections.count < requests.count {
                self.connections.append(try .init(port: port, timeoutMilliseconds: timeout))
            }
            for (connection, request) in zip(self.connections, requests) {
                let head = HTTPRequestBuilder.dynamoDB(request.operation, host: "127.0.0.1")
                try connection.send(
                    head.serialize(body: request.body),
                    timeoutMilliseconds: timeout
                )
            }
            for connection in self.connections.prefix(requests.count) {
                guard let response = try connection.receive(timeout) else { break }
                responses.append((response.status, response.json ?? .null))
            }
        } catch {
            self.connections = []
        }
        if responses.count < requests.count || responses.contains(where: { $0.status >= 500 }) {
            self.connections = []
            self.node = (self.node + 1) % self.ports.count
        }
        return responses
    }
}
