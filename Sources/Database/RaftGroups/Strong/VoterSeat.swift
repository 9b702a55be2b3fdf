import GlobalConsensus
import PartitionStore
import Primitives
import Raft

/// The region's voter of a shared log, while this replica leads the partition in the region.
///
/// What the voter wants on its disk becomes entries of the partition's own log, and what it says
/// waits until those are applied.
final class VoterSeat {
    private struct Held {
        /// So many commands must be applied before it leaves.
        var commands = UInt64.max
        var message: QuorumMessage
        var region: RegionID
        var node: NodeID?
    }

    var voter: Voter
    let log: SharedEntries
    /// Commands that the partition's log has not taken yet.
    var unwritten: [SharedLogCommand] = []
    /// The entries of those that it has taken and the store does not show yet.
    private var unsettled: [LogIndex] = []
    /// How many the store shows.
    private var settledCount: UInt64 = 0
    private var held: [Held] = []
    /// The time of the last write that was carried out, and the last entry that one made here.
    var written: (time: UInt64, index: LogIndex)
    /// The log's end is passed: later entries have no effect.
    var isOver: Bool
    var tickAt = Instant.zero
    /// When the log's end is asked for again.
    var endAt = Instant.zero
    /// The region that the log has named to keep the table.
    var survivor: RegionID?
    /// When this region may ask for that again.
    var surviveAt = Instant.zero
    /// How far the log is applied and kept by the last command about it, and when that was made.
    var passed: (applied: UInt64, base: SharedLog.Position, at: Instant)
    /// Who is to lead the partition once nobody waits for the voter.
    var successor: ReplicaID?
    var archiveFence = ArchiveFence()

    init(_ voter: Voter, _ log: SharedEntries, _ record: SharedLog) {
        self.voter = voter
        self.log = log
        self.written = (record.written, .zero)
        self.isOver = record.stage == .ended
        self.survivor = record.survivor
        self.passed = (record.applied, record.base, .zero)
    }

    private var commandCount: UInt64 {
        self.settledCount + UInt64(self.unsettled.count + self.unwritten.count)
    }

    func take(_ effects: [VoterEffect], _ turn: inout Turn) {
        for effect in effects {
            switch effect {
            case .vote(let term, let region):
                self.unwritten.append(.voted(term: term.value, region))
            case .append(let entries): self.append(entries)
            case .rejected(ArchiveFence.ticket, _): self.archiveFence.reject()
            case .rejected(let ticket, let rejection):
                turn.ask(.rejected(Ticket(ticket), rejection))
            case .send(let message, let region, let node):
                self.held.append(Held(message: message, region: region, node: node))
            }
        }
    }

    /// The voter is flushed: all that its messages rest on is among the commands by now.
    func flushed(_ bug: Bug?) {
        for place in self.held.indices.reversed() {
            guard self.held[place].commands == .max else { break }
            self.held[place].commands = bug == .voteLeavesUnrecorded ? 0 : self.commandCount
        }
    }

    private func append(_ entries: [Entry]) {
        var rest = entries[...]
        while let first = rest.first {
            var bytes = 0
            let part = rest.prefix { entry in
                defer { bytes += entry.size }
                return bytes < GroupLimits.sharedAppendBytes
            }
            rest = rest.dropFirst(part.count)
            let stored = part.map { SharedLog.Entry(term: $0.term.value, payload: $0.payload) }
            self.unwritten.append(
                .appended(from: first.index.value, stored, latest: self.voter.latest)
            )
            let command = self.commandCount
            self.log.add(part, byCommand: command)
        }
    }

    /// The first unwritten command is in the partition's log.
    func proposed(at index: LogIndex) {
        self.unwritten.removeFirst()
        self.unsettled.append(index)
    }

    /// Follows the partition's log: so far it is applied, and so far the store shows that.
    ///
    /// - Returns: the messages that may leave now.
    func follow(applied: LogIndex, shown: UInt64) -> [(QuorumMessage, RegionID, NodeID?)] {
        let count = self.unsettled.prefix { $0 <= applied }.count
        let ready = self.held.prefix { $0.commands <= self.settledCount + UInt64(count) }
        self.held.removeFirst(ready.count)
        let settled = self.unsettled.prefix { $0.value <= shown }.count
        self.unsettled.removeFirst(settled)
        self.settledCount += UInt64(settled)
        self.log.forget(throughCommand: self.settledCount)
        return ready.map { ($0.message, $0.region, $0.node) }
    }
}
