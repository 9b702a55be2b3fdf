public import EventLoop
import HTTP
public import JSON

/// One connection on which one question at a time is asked, for code without a loop.
public final class BlockingConnection {
    private let socket: BlockingSocket
    private var parser = ResponseParser()

    public init(port: UInt16) throws(LoopError) {
        self.socket = try BlockingSocket(port: port, timeoutMilliseconds: 2_000)
    }

    /// Asks and waits; nil when the connection ended without an answer that can be read.
    ///
    /// - Throws: when no answer came in time. The connection is of no use afterwards.
    public func exchange(
        _ request: [UInt8],
        _ timeoutMilliseconds: Int
    ) throws(LoopError) -> (status: Int, json: JSONValue)? {
        try self.socket.send(request, timeoutMilliseconds: timeoutMilliseconds)
        while true {
            let bytes = try self.socket.receive(timeoutMilliseconds: timeoutMilliseconds)
            guard !bytes.isEmpty else { return nil }
            self.parser.append(bytes)
            do throws(HTTPError) {
                guard let response = try self.parser.next() else { continue }
                let json = try? JSONValue(parsing: self.parser.bytes, in: response.body)
                return json.map { (response.status, $0) }
            } catch {
                return nil
            }
        }
    }
}
