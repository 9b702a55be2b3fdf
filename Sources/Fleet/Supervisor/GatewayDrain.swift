import CommandKit
import EventLoop
import HTTP

/// Takes a node out of the gateway's turn, so that it can stop without failing a request.
@FleetLoop struct GatewayDrain {
    let node: String
    /// The gateway's shared port.
    let port: UInt16
    let http: HTTPClient
    let loop: EventLoop

    /// Every request is answered within eight seconds of its beginning at a node.
    private static let patience: UInt64 = 10_000_000_000

    /// Begins it for a time, and waits until the node has answered all that it was asked.
    ///
    /// - Returns: false when it has not, or when no other node of its region serves.
    func begin(forMilliseconds span: UInt64) async -> Bool {
        let deadline = self.loop.now + Self.patience
        while self.loop.now < deadline {
            if let answer = await self.order(span) {
                if answer["used"]?.bool == true { return false }
                if answer["asked"]?.int == 0 { return true }
            }
            await self.loop.sleep(milliseconds: 10)
        }
        return false
    }

    /// Gives the node its turn again.
    ///
    /// - Returns: whether the gateway finds it healthy.
    @discardableResult
    func end() async -> Bool { await self.order(0)?["health"]?.string == "healthy" }

    /// The same, and waits a while for the gateway to find it so: the next one may be drained then.
    func endWhenHealthy() async {
        let deadline = self.loop.now + Self.patience
        while await !self.end(), self.loop.now < deadline {
            await self.loop.sleep(milliseconds: 10)
        }
    }

    private func order(_ span: UInt64) async -> JSONValue? {
        let body: JSONValue = ["node": .string(self.node), "ms": .integer(span)]
        let request = HTTPClient.Request("POST", "/_atoll/drain", port: self.port, body: body)
        guard case .success(let answer) = await self.http.send(request), answer.status == 200
        else { return nil }
        return answer.json
    }
}
