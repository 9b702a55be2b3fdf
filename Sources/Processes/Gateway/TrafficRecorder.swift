public import ControlAPI
public import HTTP
import RequestFaults

/// Records the history of client requests and responses; it sees every request before a node does.
public protocol TrafficRecorder: AnyObject {
    /// Records the request and then forwards or rejects it, at once or later.
    func recordRequest(_ request: RequestAwaitingRecording)

    /// Adds a fault, a heal or a note to the history.
    ///
    /// Returns false for an unknown kind.
    func annotateHistory(_ request: GatewayAPI.AnnotateHistoryRequest) -> Bool

    /// Records that a request fault has just hit a request, which `text` describes for people.
    func recordFaultHit(text: String)

    var status: GatewayAPI.HistoryRecordingStatus { get }

    /// Flushes buffered lines at the end of each loop turn, before the turn's output is sent.
    func flush()

    func close()
}

/// One request in a history, to which the gateway reports the outcome.
public protocol RequestRecord: AnyObject {
    /// Records a node's response.
    func recordResponse(_ response: HTTPResponse, bytes: [UInt8])

    /// Notes what other clients can already observe of a response that is still crossing a link.
    ///
    /// Returns true if that completes the record.
    func recordExecution(_ response: HTTPResponse, bytes: [UInt8]) -> Bool

    /// Records that no node received the request.
    func recordRejection(_ reason: String)

    /// Records that the client found no address for the region.
    func recordFailedLookup()

    /// Records that the request was sent to a node, but the response was lost.
    func recordLostResponse(_ reason: String)

    /// The request may execute, but the client gets no response.
    func recordWithheldResponse()

    /// The client has disconnected, but the request may execute; its outcome may follow.
    func recordDisconnect()
}

/// A client's request that waits for the recorder, before any node has received it.
public struct RequestAwaitingRecording {
    let client: ClientConnection
    let region: Region

    public var regionName: String { self.region.name }

    private static let triggerMark = Array("app/\(GatewayAPI.Caller.triggerAppID)".utf8)

    /// The service copy or the trigger that sent the request; nil for any other client.
    public var caller: String? {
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
    public var nodePorts: [UInt16] {
        [NodeConnectionPool.Health.healthy, .partial, .unknown, .suspect].flatMap { health in
            self.region.nodes.filter { $0.health == health }.map(\.port)
        }
    }

    /// Whether the client is still connected.
    public var isOpen: Bool { !self.client.isClosed }

    /// The request's target and decompressed body, or nil if it is not an operation.
    public var operation: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)? {
        self.client.operation
    }

    /// The connection's number in the history; nil until it is given one.
    public var connection: UInt32? {
        get { self.client.historyClientID }
        nonmutating set { self.client.historyClientID = newValue }
    }

    /// Attaches the history record and passes the request to the region's endpoint.
    public func forward(recordedAs record: (any RequestRecord)? = nil) {
        self.client.record = record
        self.client.passToRegionEndpoint(of: self.region)
    }

    /// Responds that the region is unavailable.
    public func rejectAsUnavailable(_ text: String) { self.client.fail(with: .unavailable(text)) }
}
