/// One log entry; once its position is committed it never changes (Raft §5.3).
public struct Entry: Equatable, Sendable {
    public enum Kind: UInt8, Sendable {
        /// Opaque to consensus; the owner of the group applies it.
        case command = 0
        /// A new leader's first entry, with which earlier terms' entries commit (§5.4.2, §8).
        case noop = 1
        /// An encoded ``Configuration``, in force from the moment it is appended (thesis §4.1).
        case configuration = 2
    }

    public var term: Term
    public var index: LogIndex
    public var kind: Kind
    public var payload: [UInt8]

    public init(term: Term, index: LogIndex, kind: Kind, payload: [UInt8]) {
        self.term = term
        self.index = index
        self.kind = kind
        self.payload = payload
    }

    public var position: LogPosition { LogPosition(index: self.index, term: self.term) }

    /// The size that counts against byte limits.
    public var size: Int { self.payload.count + ConsensusLimits.entryOverheadBytes }
}
