import HTTP
import History

/// The history record of a client request in flight.
final class RecordedRequest {
    private let recorder: HistoryRecorder
    let operations: [RecordedOperation]
    /// The number of the first operation; the others follow.
    let firstID: UInt64
    let region: String
    let form: RecordedRequestKind
    /// A page of a query or scan, in place of operations.
    var page: RecordedQueryPage?
    /// The tables and replicas that the request creates.
    var creations: [RecordedTableCreation] = []
    /// The table that the request deletes.
    var deletion: String?
    /// The table whose local replica it disassociates, and when the request arrived.
    var disassociation: (table: String, time: UInt64)?
    /// The replicas that it deletes, and when the request arrived.
    var replicaDeletions: [(table: String, region: String, time: UInt64)] = []

    init(
        _ recorder: HistoryRecorder,
        _ operations: [RecordedOperation],
        _ firstID: UInt64,
        _ region: String,
        _ form: RecordedRequestKind = .single
    ) {
        self.recorder = recorder
        self.operations = operations
        self.firstID = firstID
        self.region = region
        self.form = form
    }

    /// Whether the request has an operation ID; table operations do not.
    var isNumbered: Bool { !self.operations.isEmpty || self.page != nil }

    func recordResponse(_ response: HTTPResponse, bytes: [UInt8]) {
        self.recorder.recordResponse(to: self, response, bytes: bytes)
    }

    /// Notes what other clients can already observe of a response that is still crossing a link.
    ///
    /// Returns true if that completes the record.
    func recordExecution(_ response: HTTPResponse, bytes: [UInt8]) -> Bool {
        guard self.isNumbered else {
            self.recordResponse(response, bytes: bytes)
            return true
        }
        if self.operations.contains(where: \.kind.isWrite) {
            _ = self.recorder.learnOutcomes(of: self, response, bytes: bytes)
        }
        return false
    }

    /// Records that no node received the request.
    func recordRejection(_ reason: String) {
        self.recorder.recordRejection(of: self, error: reason)
    }

    func recordFailedLookup() { self.recordRejection(RecordedFault.failedLookupError) }

    /// Records that the request was sent to a node, but the response was lost.
    func recordLostResponse(_ reason: String) {
        self.recorder.recordLostResponse(of: self, error: reason)
    }

    /// The request may execute, but the client gets no response.
    func recordWithheldResponse() { self.recorder.recordWithheldResponse(of: self) }

    /// The client has disconnected, but the request may execute; its outcome may follow.
    func recordDisconnect() { self.recorder.recordDisconnect(of: self) }
}
