import ClusterFiles
public import CommandKit
import ControlAPI
import EventLoop

/// Takes a node out of the gateway's turn, so that it can stop without failing a request.
@MainLoop public struct GatewayDrain {
    public let node: String
    public let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }

    public init(node: String, processes: Processes) {
        (self.node, self.processes) = (node, processes)
    }

    /// Every request is answered within eight seconds of its beginning at a node.
    private static let patience: UInt64 = 10_000_000_000

    /// Begins it for a time, and waits until the node has answered all that it was asked.
    ///
    /// - Returns: false when it has not, or when no other node of its region serves.
    public func begin(forMilliseconds span: UInt64) async -> Bool {
        let deadline = self.cluster.loop.now + Self.patience
        while self.cluster.loop.now < deadline {
            if let answer = await self.order(span) {
                if answer.used { return false }
                if answer.asked == 0 { return true }
            }
            await self.cluster.loop.sleep(milliseconds: 10)
        }
        return false
    }

    /// Gives the node its turn again.
    ///
    /// - Returns: whether the gateway finds it healthy.
    @discardableResult
    public func end() async -> Bool { await self.order(0)?.health == "healthy" }

    /// The same, and waits a while for the gateway to find it so: the next one may be drained then.
    public func endWhenHealthy() async {
        let deadline = self.cluster.loop.now + Self.patience
        while await !self.end(), self.cluster.loop.now < deadline {
            await self.cluster.loop.sleep(milliseconds: 10)
        }
    }

    private func order(_ span: UInt64) async -> GatewayAPI.Drain? {
        let request = NodeAPI.DrainRequest { ($0.node, $0.ms) = (self.node, span) }
        return await self.cluster.http.call(
            GatewayAPI.drain,
            request,
            port: self.cluster.ports.gateway
        )
    }
}
