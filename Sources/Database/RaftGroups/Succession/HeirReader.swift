import PartitionStore
import Primitives

/// The way of a partition's records to its heirs, at the partition's leader.
///
/// One bequest is under way at a time. Each heir gets its share, and the next begins when all have
/// theirs.
struct HeirReader {
    enum Phase: Equatable {
        /// What was there when the hand-over began is read in key order.
        case copying(CopyPosition)
        /// Committed changes follow.
        case following
        /// The partition is closed, and its heirs have everything.
        case handedOver
    }

    struct Flight {
        struct Part {
            var heir: PartitionID
            var share: Bequest
            var state = FeedState.stalled
        }

        var sequence: UInt64
        /// The reader once it has arrived.
        var phase: Phase
        var read: UInt64
        var parts: [Part]
        /// When parts that found no leader are sent again.
        var retryAt = Instant.zero
    }

    let succession: PartitionID
    let start: UInt64
    var phase: Phase
    /// Once they are copied, the heirs have every change up to this log entry.
    var read: UInt64
    /// The entry up to which that is on record.
    var recorded: UInt64?
    var recordedAt: Instant
    var flight: Flight?
    /// Clients come first: the next bequest waits until then, unless the partition is closed.
    var restsUntil = Instant.zero
    /// When all heirs last answered.
    var heardAt: Instant?
    /// The last bequest took in all that there was.
    var isCaughtUp = false
    /// When the heirs last came nearer to having everything, and the entries that they lacked.
    private(set) var gainedAt: Instant?
    private var leastBehind = UInt64.max
    /// What the catalog's leader was told last without being asked.
    var told: HandoverProgress?

    init(_ handover: Handover, now: Instant) {
        self.succession = handover.succession
        self.start = handover.start
        self.phase = handover.cursor == nil ? .copying(CopyPosition()) : .following
        self.read = handover.cursor ?? handover.start
        self.recorded = handover.cursor
        self.recordedAt = now
    }

    /// The heirs have taken in a bequest, and lack so many entries still.
    mutating func heard(behind: UInt64, now: Instant) {
        self.heardAt = now
        let isCopying = self.phase != .following
        if isCopying || self.isCaughtUp || behind < self.leastBehind { self.gainedAt = now }
        self.leastBehind = isCopying || self.isCaughtUp ? .max : min(behind, self.leastBehind)
    }
}

/// How far a parent is with its heirs, as its leader sees it.
public enum HandoverProgress: Sendable {
    case copying
    /// They have nearly everything, and no transaction is stuck here.
    case caughtUp
    /// No key is marked any more, and none will be.
    case drained
    case handedOver
}
