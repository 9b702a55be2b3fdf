import DynamoAPI
import EventLoop
import HTTP
import NodeCore
import RequestFaults

/// What the answer to a request goes by.
struct PendingRequest {
    var keepsAlive = true
    var isHead = false
    /// How the answer may be compressed.
    var encoding: ContentEncoding?
    /// When its last bytes were read.
    var arrivedAt: UInt64 = 0
    /// The effect that the response confirms in a header.
    var confirmed: RequestEffect?
}

/// A client's connection, or one slot of a ``GatewayChannel``.
///
/// It has one request in flight at a time, so a read that was sent after a write sees that write.
final class ClientConnection {
    let connection: TCPConnection
    /// Holds the request under way, and what was sent ahead.
    @exclusivity(unchecked) var parser = RequestParser()
    @exclusivity(unchecked) var pace: ClientPace
    /// A request waits for its answer.
    @exclusivity(unchecked) var isBusy = false
    /// That one, or the last that was answered.
    @exclusivity(unchecked) var request = PendingRequest()
    /// Of what other nodes are given as it was sent; it holds on to the parser's bytes.
    @exclusivity(unchecked) var asSent: HandedOver?
    /// The table ARNs of the last request that was decoded.
    @exclusivity(unchecked) var arns = TableARNs()
    /// Once the request is read; nil for what is not DynamoDB's.
    @exclusivity(unchecked) var subject: RequestLedger.Subject?
    /// Its requests are being taken, further up in the stack.
    @exclusivity(unchecked) var isAdvancing = false
    /// What follows is not read any more: the last request, or what was none, ends the connection.
    @exclusivity(unchecked) var isLast = false
    /// The connection carries frames, and no more HTTP requests.
    @exclusivity(unchecked) var isChannel = false
    /// Nil for a connection.
    let slot: Int?
    /// The target and body of a slot's request.
    @exclusivity(unchecked) var frame: [UInt8] = []
    /// The encoded `LeaderHint` for a slot's response.
    @exclusivity(unchecked) var hint: [UInt8] = []

    /// The bytes that the ranges of the current request index.
    var bytes: [UInt8] { self.slot == nil ? self.parser.bytes : self.frame }

    init(_ connection: TCPConnection, slot: Int? = nil, now: UInt64) {
        self.connection = connection
        self.slot = slot
        self.pace = ClientPace(now: now)
    }

    /// Whether another request may be taken before more of the answers has left.
    func takesMore(_ limits: FrontLimits) -> Bool {
        guard !self.isBusy, !self.isLast, !self.isChannel, self.connection.isOpen else {
            return false
        }
        guard self.connection.pendingBytes > limits.backlogBytesMax else { return true }
        // What the kernel takes at once need not wait; of the rest `onDrain` will tell.
        self.connection.flush()
        return self.connection.pendingBytes <= limits.backlogBytesMax
    }

    /// `write` appends the HTTP response to an outbound buffer.
    func answer(status: Int, _ write: (inout [UInt8]) -> Void) {
        self.isBusy = false
        if let slot = self.slot {
            self.hint.withUnsafeBytes { hint in
                self.connection.append {
                    ChannelFrame.append(
                        slot: slot,
                        code: status,
                        prefix: hint,
                        to: &$0,
                        payload: write
                    )
                }
            }
            if !self.hint.isEmpty { self.hint = [] }
            return
        }
        self.connection.append(write)
        // The client may still be sending, and shall see the answer all the same.
        if self.isLast { self.connection.closeGently() }
    }

    // MARK: Patience

    func isOverdue(now: UInt64, _ patience: ClientPatience) -> Bool {
        self.pace.isOverdue(self.parser.pendingBytes, now: now, patience)
    }

    /// Nobody waits for an answer here, and nothing was heard for a while.
    func isSpare(now: UInt64, _ patience: ClientPatience) -> Bool {
        !self.isBusy && !self.isChannel && self.pace.isQuiet(now: now, patience)
    }
}
