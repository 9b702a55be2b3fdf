import ControlAPI
import HTTP
import RequestFaults

/// A client's request that waits for the recorder, before any node has received it.
struct RequestAwaitingRecording {
    let client: ClientConnection
    let region: Region

    var regionName: String { self.region.name }

    private static let triggerMark = Array("app/\(GatewayAPI.Caller.triggerAppID)".utf8)

    /// The service copy or the trigger that sent the request; nil for any other client.
    var caller: String? {
        if let copy = self.client.caller?.copy { return copy.name }
        // Triggers use their region's own port.
        guard let home = self.client.portRegion, let headers = self.client.request?.headers else {
            return nil
        }
        let (bytes, mark) = (self.client.bytes, Self.triggerMark)
        let isTrigger = headers.contains { bytes[$0] == mark[0] && bytes[$0...].starts(with: mark) }
        return isTrigger ? "\(GatewayAPI.Caller.triggerAppID)@\(home.name)" : nil
    }

    /// The ports of the region's nodes, healthiest first.
    var nodePorts: [UInt16] {
        [NodeConnectionPool.Health.healthy, .partial, .unknown, .suspect].flatMap { health in
            self.region.nodes.filter { $0.health == health }.map(\.port)
        }
    }

    /// Whether the client is still connected.
    var isOpen: Bool { !self.client.isClosed }

    /// The request's target and decompressed body, or nil if it is not an operation.
    var operation: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)? {
        self.client.operation
    }

    /// The connection's number in the history; nil until it is given one.
    var connection: UInt32? {
        get { self.client.historyClientID }
        nonmutating set { self.client.historyClientID = newValue }
    }

    /// Attaches the history record and passes the request to the region's endpoint.
    func forward(recordedAs record: RecordedRequest? = nil) {
        self.client.record = record
        self.client.passToRegionEndpoint(of: self.region)
    }

    /// Responds that the region is unavailable.
    func rejectAsUnavailable(_ text: String) { self.client.fail(with: .unavailable(text)) }
}
