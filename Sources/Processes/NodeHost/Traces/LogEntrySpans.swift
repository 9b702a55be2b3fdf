import Primitives
import Tracing

/// Traces log entries at their leader, with a child span for each follower.
///
/// An entry's span lasts from its proposal until it is committed and applied, which is one step. A
/// follower's span lasts from the send until the follower acknowledges the entry.
final class LogEntrySpans {
    struct LogPosition {
        var partition: PartitionID
        var index: UInt64
    }

    private struct Entry {
        var position: LogPosition
        /// One span for each trace that contributed to the entry, with its parent.
        var spans: [(span: Span, parent: TraceContext)]
        var followers: [NodeID] = []
    }

    private struct FollowerAppend {
        var index: UInt64
        var follower: NodeID
        var span: Span
    }

    private let tools: NodeTracingContext
    /// The traced entries, by their waiters' tickets.
    private var entries: [UInt64: Entry] = [:]
    private var tickets: [PartitionID: [(index: UInt64, ticket: UInt64)]] = [:]
    private var appends: [PartitionID: [FollowerAppend]] = [:]
    /// The number of open entry and follower spans.
    private var count = 0

    init(_ tools: NodeTracingContext) { self.tools = tools }

    func beginEntrySpans(
        ticket: UInt64,
        position: LogPosition,
        for parents: [TraceContext],
        at now: UInt64
    ) {
        var entry = Entry(position: position, spans: [])
        for parent in parents where self.tools.canOpenSpan(openCount: self.count) {
            var span = self.tools.tracer.startSpan("log", kind: .internal, under: parent, at: now)
            span.setAttribute("atoll.partition", position.partition.number)
            span.setAttribute("atoll.log.index", position.index)
            entry.spans.append((span, parent))
            self.count += 1
        }
        guard !entry.spans.isEmpty else { return }
        self.entries[ticket] = entry
        self.tickets[position.partition, default: []].append((position.index, ticket))
    }

    /// Ends an entry's spans, and returns its position and first parent if it was traced.
    @discardableResult
    func endEntrySpans(_ ticket: UInt64, isApplied: Bool, at now: UInt64) -> (
        LogPosition, TraceContext
    )? {
        guard let entry = self.entries.removeValue(forKey: ticket) else { return nil }
        let partition = entry.position.partition
        self.tickets[partition]?.removeAll { $0.ticket == ticket }
        if self.tickets[partition]?.isEmpty == true { self.tickets[partition] = nil }
        for (span, _) in entry.spans {
            if isApplied {
                self.tools.tracer.endSpan(span, at: now)
            } else {
                self.tools.abandonSpan(span, at: now)
            }
        }
        self.count -= entry.spans.count
        return (entry.position, entry.spans[0].parent)
    }

    func beginAppendSpans(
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
            for (log, _) in entry.spans where self.tools.canOpenSpan(openCount: self.count) {
                var span = self.tools.tracer.startSpan(
                    "append",
                    kind: .internal,
                    under: log.context,
                    at: now
                )
                span.setAttribute("atoll.peer", self.tools.nodeName(of: follower))
                self.appends[partition, default: []].append(
                    FollowerAppend(index: index, follower: follower, span: span)
                )
                self.count += 1
            }
        }
    }

    func endAppendSpans(
        through index: UInt64,
        in partition: PartitionID,
        by node: NodeID,
        at now: UInt64
    ) {
        for span in self.removeAppendSpans(
            of: partition,
            where: { $0.follower == node && $0.index <= index }
        ) {
            self.tools.tracer.endSpan(span, at: now)
        }
    }

    func abandonSpans(startedBefore time: UInt64, at now: UInt64) {
        for (ticket, entry) in self.entries where entry.spans[0].span.start < time {
            self.endEntrySpans(ticket, isApplied: false, at: now)
        }
        for partition in Array(self.appends.keys) {
            for span in self.removeAppendSpans(of: partition, where: { $0.span.start < time }) {
                self.tools.abandonSpan(span, at: now)
            }
        }
    }

    private func removeAppendSpans(
        of partition: PartitionID,
        where isOver: (FollowerAppend) -> Bool
    ) -> [Span] {
        let spans = self.appends.removeElements(from: partition, where: isOver).map(\.span)
        self.count -= spans.count
        return spans
    }
}

extension Dictionary {
    /// Removes and returns the matching elements of a key's list, and removes the key if none
    /// remain.
    mutating func removeElements<Item>(from key: Key, where matches: (Item) -> Bool) -> [Item]
    where Value == [Item] {
        guard let taken = self[key]?.filter(matches), !taken.isEmpty else { return [] }
        self[key]?.removeAll(where: matches)
        if self[key]?.isEmpty == true { self[key] = nil }
        return taken
    }
}
