import Primitives
import Tracing

/// The spans of log entries at their leader, and under each one for every follower.
///
/// An entry's lasts from its proposal until it is committed and applied, which is one step; a
/// follower's from when the entry is sent until the follower says that its log has it.
final class EntrySpans {
    struct Place {
        var partition: PartitionID
        var index: UInt64
    }

    private struct Entry {
        var place: Place
        /// One for each trace that has a part in it, with the span that it is under.
        var spans: [(span: Span, parent: TraceContext)]
        var followers: [NodeID] = []
    }

    private struct Copy {
        var index: UInt64
        var follower: NodeID
        var span: Span
    }

    private let tools: SpanTools
    /// By the tickets of those who wait.
    private var entries: [UInt64: Entry] = [:]
    private var tickets: [PartitionID: [(index: UInt64, ticket: UInt64)]] = [:]
    private var copies: [PartitionID: [Copy]] = [:]
    /// Spans of both.
    private var count = 0

    init(_ tools: SpanTools) { self.tools = tools }

    func proposed(_ ticket: UInt64, _ place: Place, for parents: [TraceContext], at now: UInt64) {
        var entry = Entry(place: place, spans: [])
        for parent in parents where self.tools.hasRoom(beside: self.count) {
            var span = self.tools.tracer.begin("log", .internal, under: parent, at: now)
            span.set("atoll.partition", place.partition.number)
            span.set("atoll.log.index", place.index)
            entry.spans.append((span, parent))
            self.count += 1
        }
        guard !entry.spans.isEmpty else { return }
        self.entries[ticket] = entry
        self.tickets[place.partition, default: []].append((place.index, ticket))
    }

    /// - Returns: where a traced entry is, and what it was proposed for.
    @discardableResult
    func ended(_ ticket: UInt64, isApplied: Bool, at now: UInt64) -> (Place, TraceContext)? {
        guard let entry = self.entries.removeValue(forKey: ticket) else { return nil }
        let partition = entry.place.partition
        self.tickets[partition]?.removeAll { $0.ticket == ticket }
        if self.tickets[partition]?.isEmpty == true { self.tickets[partition] = nil }
        for (span, _) in entry.spans {
            if isApplied {
                self.tools.tracer.end(span, at: now)
            } else {
                self.tools.giveUp(span, at: now)
            }
        }
        self.count -= entry.spans.count
        return (entry.place, entry.spans[0].parent)
    }

    func sent(
        _ indexes: ClosedRange<UInt64>,
        of partition: PartitionID,
        to follower: NodeID,
        at now: UInt64
    ) {
        for (index, ticket) in self.tickets[partition] ?? [] where indexes.contains(index) {
            guard let entry = self.entries[ticket], !entry.followers.contains(follower) else {
                continue
            }
            self.entries[ticket]?.followers.append(follower)
            for (log, _) in entry.spans where self.tools.hasRoom(beside: self.count) {
                var span = self.tools.tracer.begin("append", .internal, under: log.context, at: now)
                span.set("atoll.peer", self.tools.name(follower))
                self.copies[partition, default: []].append(
                    Copy(index: index, follower: follower, span: span)
                )
                self.count += 1
            }
        }
    }

    func matched(through index: UInt64, in partition: PartitionID, by node: NodeID, at now: UInt64)
    {
        for span in self.takeCopies(of: partition, { $0.follower == node && $0.index <= index }) {
            self.tools.tracer.end(span, at: now)
        }
    }

    func giveUp(before time: UInt64, at now: UInt64) {
        for (ticket, entry) in self.entries where entry.spans[0].span.start < time {
            self.ended(ticket, isApplied: false, at: now)
        }
        for partition in Array(self.copies.keys) {
            for span in self.takeCopies(of: partition, { $0.span.start < time }) {
                self.tools.giveUp(span, at: now)
            }
        }
    }

    private func takeCopies(of partition: PartitionID, _ isOver: (Copy) -> Bool) -> [Span] {
        let spans = self.copies.take(from: partition, where: isOver).map(\.span)
        self.count -= spans.count
        return spans
    }
}

extension Dictionary {
    /// Takes elements out of a key's list, and the key with the last of them.
    mutating func take<Item>(from key: Key, where isMeant: (Item) -> Bool) -> [Item]
    where Value == [Item] {
        guard let taken = self[key]?.filter(isMeant), !taken.isEmpty else { return [] }
        self[key]?.removeAll(where: isMeant)
        if self[key]?.isEmpty == true { self[key] = nil }
        return taken
    }
}
