import PartitionStore
import Primitives
import Raft

/// The shared log as its voter reads it: the store, beneath what that does not show yet.
final class SharedEntries: LogStorage {
    private let partition: PartitionID
    private let store: any Store
    /// The end of the log, each entry with the number of the command that stores it.
    private var unsettled: [(entry: Entry, command: UInt64)] = []
    private(set) var failure: StoreError?

    init(of partition: PartitionID, _ store: any Store) {
        self.partition = partition
        self.store = store
    }

    func add(_ entries: ArraySlice<Entry>, byCommand command: UInt64) {
        while let last = self.unsettled.last, last.entry.index >= entries[entries.startIndex].index
        {
            self.unsettled.removeLast()
        }
        self.unsettled += entries.map { ($0, command) }
    }

    func forget(throughCommand command: UInt64) {
        self.unsettled.removeFirst(self.unsettled.prefix { $0.command <= command }.count)
    }

    func entries(_ from: LogIndex, through: LogIndex, bytesMax: Int) -> [Entry]? {
        let first = self.unsettled.first?.entry.index.value ?? .max
        guard from.value < first else {
            var bytes = 0
            let found = self.unsettled.dropFirst(Int(from.value - first)).prefix { kept in
                defer { bytes += kept.entry.size }
                return kept.entry.index <= through && (bytes == 0 || bytes < bytesMax)
            }
            return found.isEmpty ? nil : found.map(\.entry)
        }
        do throws(StoreError) {
            let indexes = from.value...min(through.value, first - 1)
            let stored = try SharedLog.entries(
                indexes,
                of: self.partition,
                bytesMax: bytesMax,
                self.store
            )
            let found = zip(indexes, stored).map { index, entry in
                let kind: Entry.Kind = entry.payload.isEmpty ? .noop : .command
                return Entry(
                    term: Term(entry.term),
                    index: LogIndex(index),
                    kind: kind,
                    payload: entry.payload
                )
            }
            return found.isEmpty ? nil : found
        } catch {
            self.failure = error
            return nil
        }
    }

    func term(at index: LogIndex) -> Term? {
        self.entries(index, through: index, bytesMax: 0)?.first?.term
    }
}
