public import GlobalReplication
public import Primitives

/// Tokens of transactions that are under way, at the leader of the partition that knows where they
/// were used.
///
/// What was decided is on record. This is for requests that come at the same moment with one token
/// and different parameters: the first claims it, and the others are refused. A new leader does
/// not know of former claims.
struct TokenClaims: Sendable {
    /// Longer than a transaction may take; a claim lasts up to twice as long.
    static let patience: Nanoseconds = .seconds(30)
    /// Beyond them tokens are not claimed.
    static let entriesMax = 65_536
    /// Beyond them a claim is not given back.
    static let claimantsMax = 64

    private struct Claim {
        var fingerprint: UInt64
        /// Whoever made the same request, by the time of its transaction.
        var claimants: [UInt64]
    }

    /// Uses that are to be put on record: many with one log entry, as each would cost a transaction
    /// half as much again.
    private(set) var notes: [(use: TokenUse, transaction: TransactionID)] = []
    /// Beyond them uses are not put on record.
    static let notesMax = 16_384

    private var recent: [[UInt8]: Claim] = [:]
    /// They are forgotten when the recent ones are as old.
    private var former: [[UInt8]: Claim] = [:]
    private var agesAt = Instant.zero

    /// - Returns: the fingerprint of the request that has the token, this one's or another's.
    mutating func claim(_ use: TokenUse, by transaction: TransactionID, now: Instant) -> UInt64 {
        self.forgetOld(now: now)
        var claim =
            self.recent[use.token] ?? self.former[use.token]
            ?? Claim(fingerprint: use.fingerprint, claimants: [])
        guard claim.fingerprint == use.fingerprint else { return claim.fingerprint }
        if claim.claimants.count < Self.claimantsMax, !claim.claimants.contains(transaction.time) {
            claim.claimants.append(transaction.time)
        }
        if self.recent.count < Self.entriesMax { self.recent[use.token] = claim }
        return use.fingerprint
    }

    /// The request did not happen: when nobody else made it, the token may be used for another.
    mutating func release(_ use: TokenUse, by transaction: TransactionID) {
        guard var claim = self.recent[use.token] ?? self.former[use.token],
            claim.fingerprint == use.fingerprint, claim.claimants.count < Self.claimantsMax
        else { return }
        claim.claimants.removeAll { $0 == transaction.time }
        self.former[use.token] = nil
        self.recent[use.token] = claim.claimants.isEmpty ? nil : claim
    }

    mutating func note(_ use: TokenUse, by transaction: TransactionID) {
        if self.notes.count < Self.notesMax { self.notes.append((use, transaction)) }
    }

    mutating func noted(_ count: Int) { self.notes.removeFirst(count) }

    mutating func forgetOld(now: Instant) {
        guard self.agesAt <= now else { return }
        self.former = now.since(self.agesAt) < Self.patience ? self.recent : [:]
        self.recent = [:]
        self.agesAt = now + Self.patience
    }
}

extension Partition {
    /// Whose a token is: of a request that is on record, or of the first that claims it.
    ///
    /// - Returns: the fingerprint of that request, which may be the one that asks.
    /// - Throws: what the store answered.
    public mutating func claim(
        _ use: TokenUse,
        by transaction: TransactionID,
        _ clocks: Clocks,
        _ store: any Store
    ) throws(StoreError) -> UInt64 {
        precondition(self.isLeading, "only a leader gives tokens")
        // What is under way is nobody's business but of the same items.
        if let known = try self.use(of: use.token, store), known.readUnits != nil,
            !known.at.isOld(clocks)
        {
            return known.fingerprint
        }
        return self.pending.tokenClaims.claim(use, by: transaction, now: clocks.now)
    }

    /// A transaction used the token: requests with other items look here.
    public mutating func note(_ use: TokenUse, by transaction: TransactionID) {
        self.pending.tokenClaims.note(use, by: transaction)
    }

    /// The command that puts such uses on record, but for those that are; nil when there are none.
    ///
    /// - Returns: how many it stands for, too.
    /// - Throws: what the store answered.
    public func proposalOfNotes(
        _ clocks: Clocks,
        _ store: any Store
    ) throws(StoreError) -> (count: Int, proposal: Proposal?) {
        var command = TransactionCommand()
        let notes = self.pending.tokenClaims.notes.prefix(1_024)
        for (use, id) in notes where try self.use(of: use.token, store)?.transaction != id {
            command.notes.append(self.note(of: use, by: id, readUnits: [], clocks))
        }
        return (notes.count, command.notes.isEmpty ? nil : command.proposal)
    }

    /// So many are in the log, or were already.
    public mutating func noted(_ count: Int) { self.pending.tokenClaims.noted(count) }

    public mutating func forgetOldClaims(now: Instant) {
        self.pending.tokenClaims.forgetOld(now: now)
    }

    /// The request that claimed the token did not happen.
    public mutating func release(_ use: TokenUse, by transaction: TransactionID) {
        self.pending.tokenClaims.release(use, by: transaction)
    }
}
