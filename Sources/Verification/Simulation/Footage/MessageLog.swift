import GlobalReplication
import NodeCore
public import Primitives
import Raft
import RaftGroups

/// A message from one node to another, and the part of a log that it carried.
public struct SentMessage: Sendable {
    public enum Kind: UInt8, CaseIterable, Sendable {
        case append, appended, vote, request, answer, work, workDone, replicate, replicated
        case snapshot, catalog

        public var name: String {
            switch self {
            case .answer: "request answered"
            case .workDone: "work done"
            default: "\(self)"
            }
        }
    }

    public var sentAt: Instant
    /// Nil: it never did.
    public var arrivedAt: Instant?
    public var from: UInt16
    public var to: UInt16
    public var kind: Kind
    /// The Raft group of an append; the partition from which changes for another region come.
    public var group: UInt64 = 0
    /// What it carried, both included: the indexes of entries, or the times of changes' stamps.
    public var first: UInt64 = 0
    public var last: UInt64 = 0

    /// Whether an append brought an entry.
    public func brings(entry index: UInt64, of group: UInt64) -> Bool {
        self.kind == .append && self.group == group && self.first <= index && index <= self.last
    }

    /// Whether a change went with it to another region: stamps rise along a partition's log.
    public func brings(stamp time: UInt64, from partition: UInt64) -> Bool {
        self.kind == .replicate && self.group == partition && self.first <= time
            && time <= self.last
    }
}

/// Every message with its fate, but for greetings, empty appends, and answers that say nothing new.
///
/// A stream delivers in order or breaks. So what is on its way stands in a queue for each path, and
/// whatever stood before a message that arrives never will.
struct MessageLog {
    private struct UnderWay {
        var sentAt: Instant
        /// Among all messages so far; nil for those that are left out.
        var number: Int?
    }

    private(set) var messages: [SentMessage] = []
    private(set) var forgotten = 0
    /// By path; those before the head are settled.
    private var queues: [[UnderWay]]
    private var heads: [Int]
    /// By path and group: how far the log was said to match.
    private var matched: [UInt64: UInt64] = [:]

    init(paths: Int) {
        self.queues = [[UnderWay]](repeating: [], count: paths)
        self.heads = [Int](repeating: 0, count: paths)
    }

    mutating func sent(
        _ content: borrowing FrameContent,
        _ place: Int,
        from: Int,
        to: Int,
        at now: Instant
    ) {
        var number: Int?
        var message = SentMessage(sentAt: now, from: UInt16(from), to: UInt16(to), kind: .append)
        if self.describe(content, place, &message) {
            number = self.forgotten + self.messages.count
            self.messages.append(message)
            if self.messages.count > Filming.messagesMax {
                self.messages.removeFirst(Filming.messagesMax / 4)
                self.forgotten += Filming.messagesMax / 4
            }
        }
        self.queues[place].append(UnderWay(sentAt: now, number: number))
    }

    mutating func arrived(_ place: Int, sentAt: Instant, at now: Instant) {
        let end = self.queues[place].count
        var head = self.heads[place]
        while head < end, self.queues[place][head].sentAt < sentAt { head += 1 }
        if head < end, self.queues[place][head].sentAt == sentAt {
            if let number = self.queues[place][head].number, number >= self.forgotten {
                self.messages[number - self.forgotten].arrivedAt = now
            }
            head += 1
        }
        if head == end {
            self.queues[place].removeAll(keepingCapacity: true)
            head = 0
        }
        self.heads[place] = head
    }

    // MARK: What it is

    /// Whether it is worth showing.
    private mutating func describe(
        _ content: borrowing FrameContent,
        _ place: Int,
        _ described: inout SentMessage
    ) -> Bool {
        switch copy content {
        case .hello, .bytes: return false
        case .operation: described.kind = .request
        case .answer: described.kind = .answer
        case .message(let message): return self.describe(message, place, &described)
        }
        return true
    }

    private mutating func describe(
        _ message: NodeCore.Message,
        _ place: Int,
        _ described: inout SentMessage
    ) -> Bool {
        switch message {
        case .greeting, .greetingAcknowledged, .probe, .probeAnswer, .probeLoad, .clockReading,
            .trace:
            return false
        case .raft(let group, _, _, let raft):
            described.group = group.number
            return self.describe(raft, place, &described)
        case .replicate(let batch):
            described.kind = .replicate
            Self.describe(batch, &described)
        case .quorum: described.kind = .replicate
        case .replicated: described.kind = .replicated
        case .snapshotChunk(let chunk):
            described.kind = .snapshot
            described.group = chunk.group.number
        case .operation, .ask: described.kind = .request
        case .operationAnswer: described.kind = .answer
        case .work: described.kind = .work
        case .workDone: described.kind = .workDone
        case .snapshotReceived, .join, .welcome, .catalogFence, .catalogFenced, .partitionReady,
            .partitionReport, .partitionLost, .partitionEnded, .survive, .lineage, .heat,
            .moveReport,
            .capacity, .globalTable,
            .globalTableAnswer:
            described.kind = .catalog
        }
        return true
    }

    private mutating func describe(
        _ message: RaftMessage,
        _ place: Int,
        _ described: inout SentMessage
    ) -> Bool {
        switch message {
        case .append(let append):
            guard let first = append.entries.first, let last = append.entries.last else {
                return false
            }
            described.kind = .append
            described.first = first.index.value
            described.last = last.index.value
        case .appendResponse(let response):
            described.kind = .appended
            guard case .matched(let index) = response.outcome else { return true }
            let way = UInt64(place) << 40 ^ described.group
            guard self.matched.updateValue(index.value, forKey: way) != index.value else {
                return false
            }
        case .requestVote, .voteResponse, .timeoutNow, .resigned: described.kind = .vote
        }
        return true
    }

    /// Which changes of its region a batch for another one has.
    private static func describe(_ batch: ReplicationBatch, _ described: inout SentMessage) {
        var reader = ByteReader(batch.batch)
        guard let changes = try? ChangeBatch(from: &reader) else { return }
        described.group = changes.epoch
        guard case .following = changes.extent else { return }
        described.first = changes.changes.map(\.version.stamp.time).min() ?? 0
        described.last = changes.changes.map(\.version.stamp.time).max() ?? 0
    }
}
