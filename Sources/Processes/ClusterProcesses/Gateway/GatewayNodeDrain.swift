import ClusterFiles
public import CommandKit
import ControlAPI
import EventLoop

/// Takes a node out of the gateway's rotation, so that it can stop without failing a request.
@MainLoop public struct GatewayNodeDrain {
    public let node: String
    public let processes: ClusterProcessManager
    private var cluster: ClusterContext { self.processes.cluster }

    public init(node: String, processes: ClusterProcessManager) {
        (self.node, self.processes) = (node, processes)
    }

    /// The drain timeout, which exceeds the eight seconds in which a node responds to any request.
    private static let timeout: UInt64 = 10_000_000_000

    /// Drains the node for `span` milliseconds, and waits for its in-flight requests to finish.
    ///
    /// - Returns: false on a timeout, or if no other node of its region serves.
    public func drainNode(forMilliseconds span: UInt64) async -> Bool {
        let deadline = self.cluster.loop.now + Self.timeout
        while self.cluster.loop.now < deadline {
            if let response = await self.requestDrain(milliseconds: span) {
                if response.used { return false }
                if response.asked == 0 { return true }
            }
            await self.cluster.loop.sleep(milliseconds: 10)
        }
        return false
    }

    /// Returns the node to the rotation.
    ///
    /// - Returns: whether the gateway considers it healthy.
    @discardableResult
    public func returnToRotation() async -> Bool {
        await self.requestDrain(milliseconds: 0)?.health == "healthy"
    }

    /// Ends the drain and waits until the node is healthy, so that the next one can be drained.
    public func undrainAndAwaitHealthy() async {
        let deadline = self.cluster.loop.now + Self.timeout
        while await !self.returnToRotation(), self.cluster.loop.now < deadline {
            await self.cluster.loop.sleep(milliseconds: 10)
        }
    }

    private func requestDrain(milliseconds span: UInt64) async -> GatewayAPI.NodeDrainStatus? {
        let request = NodeAPI.DrainRequest { ($0.node, $0.ms) = (self.node, span) }
        return await self.cluster.http.call(
            GatewayAPI.drain,
            request,
            port: self.cluster.ports.gateway
        )
    }
}
