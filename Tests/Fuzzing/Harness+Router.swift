import HTTP
import ServiceRouting

/// The router's streaming HTTP parser, compared with the gateway's strict parsers.
///
/// A difference in framing would let one customer's bytes count as another call.
extension Harness {
    static let router: [Harness] = [
        Harness("router-request", "Lab/ServiceRouting") { input in
            let messages = try howeverCut(input) { pieces, found in
                try RelayedMessage.read(pieces, isRequest: true, into: &found)
            }
            checkRelay(of: messages, from: input, isRequest: true) { bytes in
                var parser = RequestParser()
                parser.append(bytes)
                var bodies: [[UInt8]] = []
                while let request = try parser.next() {
                    bodies.append(Array(parser.bytes[request.body]))
                }
                return bodies
            }
        },
        Harness("router-response", "Lab/ServiceRouting") { input in
            let messages = try howeverCut(input) { pieces, found in
                try RelayedMessage.read(pieces, isRequest: false, into: &found)
            }
            checkRelay(of: messages, from: input, isRequest: false) { bytes in
                var parser = ResponseParser()
                parser.append(bytes)
                var bodies: [[UInt8]] = []
                while let response = try parser.next() {
                    bodies.append(Array(parser.bytes[response.body]))
                }
                if let last = parser.finishAtEOF() { bodies.append(Array(parser.bytes[last.body])) }
                return bodies
            }
        },
    ]

    /// Checks that the sender, the router and the receiver agree on the messages' bodies.
    ///
    /// `strictBodies` may reject what the router accepts, but it must not frame it differently.
    private static func checkRelay(
        of messages: [RelayedMessage],
        from input: [UInt8],
        isRequest: Bool,
        strictBodies: ([UInt8]) throws -> [[UInt8]]
    ) {
        let bodies = messages.map(\.body)
        let output = messages.flatMap(\.bytes)
        hold("a second router reads the same messages") {
            var again: [RelayedMessage] = []
            try RelayedMessage.read([output], isRequest: isRequest, into: &again)
            return again.map(\.body) == bodies
        }
        if let sent = try? strictBodies(input) {
            hold("the router reads what a strict parser reads") { bodies.starts(with: sent) }
        }
        if let received = try? strictBodies(output) {
            hold("a strict receiver gets the router's messages") { received == bodies }
        }
        for message in messages where isRequest {
            hold("a request names its host") {
                string(message.head).lowercased().contains("\r\nhost:")
            }
        }
    }
}

/// A complete message in the form in which the router sends it on.
private struct RelayedMessage: Equatable {
    var head: [UInt8] = []
    var isChunked = false
    var body: [UInt8] = []
    var trailers: [[UInt8]] = []

    var bytes: [UInt8] {
        var output = self.head
        if !self.body.isEmpty {
            MessageStream.BodyPart.data(self.body[...])
                .append(to: &output, isChunked: self.isChunked)
        }
        MessageStream.BodyPart.end(trailers: self.trailers)
            .append(to: &output, isChunked: self.isChunked)
        return output
    }

    /// Reads a connection that closes after its last piece, and skips interim responses.
    static func read(_ pieces: [[UInt8]], isRequest: Bool, into messages: inout [Self]) throws {
        var stream = MessageStream()
        var message = Self()
        for (index, piece) in pieces.enumerated() {
            piece.withUnsafeBytes { stream.append($0) }
            stream.hasEnded = index == pieces.count - 1
            while true {
                if !stream.isInBody {
                    guard let next = try Self.readHead(&stream, isRequest: isRequest) else { break }
                    message = next
                    continue
                }
                guard let part = try stream.readBody() else { break }
                switch part {
                case .data(let bytes): message.body += bytes
                case .end(let trailers):
                    message.trailers = trailers
                    messages.append(message)
                }
            }
        }
    }

    private static func readHead(_ stream: inout MessageStream, isRequest: Bool) throws -> Self? {
        var message = Self()
        if isRequest {
            guard let head = try stream.readRequestHead() else { return nil }
            message.isChunked = head.isChunked
            head.appendRequest(to: &message.head)
        } else {
            guard let head = try stream.readResponseHead(isForHEAD: false) else { return nil }
            message.isChunked = !stream.hasKnownLength
            head.appendResponse(
                to: &message.head,
                region: "us-east-1",
                isChunked: message.isChunked,
                keepsAlive: true
            )
        }
        return message
    }
}
