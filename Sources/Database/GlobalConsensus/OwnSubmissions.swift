import Primitives
import Raft

/// What a region's voter wants in the log, until it is applied there or given up.
///
/// Each gets in once at most, without any record of it. A submission is for the leader of one
/// term, who takes those of a region in rising order only. So whoever applies an entry of a later
/// term, or a later one of his own, knows that an earlier one which he has not met never comes, and
/// may submit it again.
struct OwnSubmissions {
    private struct Open {
        var content: Submission.Content
        /// Who waits for it.
        var tickets: [UInt64]
        var deadline: Instant
        var term = Term.zero
        var count: UInt64 = 0
        var sentAt = Instant.zero
    }

    private let origin: RegionID
    private let epoch: UInt64
    private var count: UInt64 = 0
    private var unsent: [Open] = []
    /// In the order of their numbers.
    private var sent: ArraySlice<Open> = []
    private(set) var ticketCount = 0
    private var bytes = 0

    init(origin: RegionID, epoch: UInt64) {
        self.origin = origin
        self.epoch = epoch
    }

    var isFull: Bool {
        self.ticketCount >= QuorumLimits.waitingMax || self.bytes >= QuorumLimits.waitingBytesMax
    }

    var isEmpty: Bool { self.unsent.isEmpty && self.sent.isEmpty }

    mutating func add(_ content: Submission.Content, _ ticket: UInt64?, now: Instant, _ bug: Bug?) {
        let tickets = ticket.map { [$0] } ?? []
        self.ticketCount += tickets.count
        self.bytes += content.bytes
        // Reads share a fence that has not left yet: it is later than each of them began.
        if content == .fence, self.unsent.last?.content == .fence {
            return self.unsent[self.unsent.count - 1].tickets += tickets
        }
        if content == .fence, bug == .readJoinsSentFence, self.sent.last?.content == .fence {
            return self.sent[self.sent.endIndex - 1].tickets += tickets
        }
        let deadline = now + QuorumLimits.patience
        self.unsent.append(Open(content: content, tickets: tickets, deadline: deadline))
    }

    /// What is to go to the leader of a term now.
    mutating func send(in term: Term, now: Instant, _ bug: Bug?) -> [Submission] {
        if bug == .resubmittedTooSoon { self.takeBack { $0.term < term } }
        let leaving = self.unsent
        self.unsent = []
        return leaving.map { open in
            var open = open
            self.count += 1
            (open.term, open.count, open.sentAt) = (term, self.count, now)
            self.sent.append(open)
            let number = Submission.Number(epoch: self.epoch, count: self.count)
            return Submission(origin: self.origin, number: number, content: open.content)
        }
    }

    /// Whether all that was sent may be lost, and nothing follows that would show it.
    func isInDoubt(now: Instant) -> Bool {
        self.sent.last.map { now.since($0.sentAt) > QuorumLimits.doubtAfter } == true
    }

    /// An entry is applied.
    ///
    /// - Returns: who waited for it.
    mutating func applied(_ submission: Submission?, in term: Term) -> [UInt64] {
        self.takeBack { $0.term < term }
        guard let submission, submission.origin == self.origin,
            submission.number.epoch == self.epoch
        else { return [] }
        self.takeBack { $0.count < submission.number.count }
        return self.remove(submission.number)
    }

    /// - Returns: who waited for it.
    mutating func remove(_ number: Submission.Number) -> [UInt64] {
        guard number.epoch == self.epoch,
            let place = self.sent.firstIndex(where: { $0.count >= number.count }),
            self.sent[place].count == number.count
        else { return [] }
        let isFirst = place == self.sent.startIndex
        return self.close(isFirst ? self.sent.removeFirst() : self.sent.remove(at: place))
    }

    /// Gives up what has waited until an instant.
    mutating func expire(at now: Instant) -> [(ticket: UInt64, Rejection)] {
        let (unsent, sent) = (self.unsent, Array(self.sent))
        var expired: [(ticket: UInt64, Rejection)] = []
        for (all, rejection) in [(unsent, Rejection.unavailable), (sent, .unknown)] {
            for open in all where open.deadline <= now {
                expired += self.close(open).map { ($0, rejection) }
            }
        }
        self.unsent = unsent.filter { $0.deadline > now }
        self.sent = sent.filter { $0.deadline > now }[...]
        return expired
    }

    private mutating func takeBack(while isLost: (Open) -> Bool) {
        let lost = self.sent.prefix(while: isLost).count
        guard lost > 0 else { return }
        self.unsent.insert(contentsOf: self.sent.prefix(lost), at: 0)
        self.sent.removeFirst(lost)
    }

    private mutating func close(_ open: Open) -> [UInt64] {
        self.ticketCount -= open.tickets.count
        self.bytes -= open.content.bytes
        return open.tickets
    }
}
