public import Journaling
public import PartitionStore
public import Primitives
public import Raft

/// What outlives the process of one replica, beside its items: its log, its vote, its members.
public struct StoredGroup {
    public let id: PartitionID
    public let storage: NodeStorage
    public let log: StoredLog

    public init(_ id: PartitionID, _ storage: NodeStorage) {
        self.id = id
        self.storage = storage
        self.log = StoredLog(storage.journal, id)
    }

    private var journal: Journal { self.storage.journal }

    /// What is on record; what the turn under way writes does not count.
    public var facts: GroupFacts? { self.journal.facts(of: self.id) }

    // MARK: Reading

    /// Its consensus with nothing but the vote.
    public var voter: Restored {
        var restored = Restored.fresh(.none)
        guard let facts = self.facts else { return restored }
        restored.term = facts.term
        restored.votedFor = facts.votedFor
        return restored
    }

    /// Its consensus, with so much of the log applied as the state beside it has taken in.
    public func replica(applied: LogIndex) throws(StoreError) -> Restored {
        var restored = self.voter
        guard let facts = self.facts else { return restored }
        restored.configuration = facts.members
        restored.configurationIndex = facts.membersIndex
        restored.base = facts.base
        restored.last = facts.last
        restored.applied = max(applied, restored.base.index)
        restored.commit = restored.applied
        guard restored.applied <= restored.last.index,
            restored.configurationIndex <= restored.applied
        else {
            throw .corrupt(
                "group \(self.id.number) has applied entry \(restored.applied.value), but its log "
                    + "ends at \(restored.last.index.value); \(refillAdvice)"
            )
        }
        restored.term = max(restored.term, restored.last.term)
        return restored
    }

    /// Entries that were applied before the node went down, and of which the items lack the effect.
    public func replay(
        after applied: LogIndex,
        _ apply: (Entry) throws(StoreError) -> Void
    ) throws(StoreError) {
        guard let facts = self.facts else { return }
        var reached = applied
        while reached < facts.applied {
            let entries = try self.journal.entries(
                self.id,
                reached.next,
                through: facts.applied,
                bytesMax: 1 << 20
            )
            guard let entries, let last = entries.last else {
                throw .corrupt(
                    "the log of group \(self.id.number) lacks entry \(reached.value + 1), which "
                        + "the items need; \(refillAdvice)"
                )
            }
            for entry in entries { try apply(entry) }
            reached = last.index
        }
    }

    // MARK: Writing

    func persistVote(_ term: Term, _ candidate: ReplicaID?) {
        self.journal.setVote(term, candidate, of: self.id)
    }

    func persistConfiguration(_ configuration: Configuration, at index: LogIndex) {
        self.journal.setMembers(configuration, at: index, of: self.id)
    }

    func append(_ entries: [Entry]) { self.journal.append(entries, to: self.id) }

    func applied(through index: LogIndex) { self.journal.applied(through: index, by: self.id) }

    /// Gives up the log up to where it begins from now on.
    func compact(through base: LogPosition) { self.journal.compact(self.id, through: base) }

    public func erase() {
        self.eraseItems()
        self.journal.forget(self.id)
    }

    /// A replica must not forget whom it voted for.
    public func eraseKeepingVote(behind base: LogPosition = .zero) {
        self.eraseItems()
        self.journal.restart(self.id, behind: base)
    }

    private func eraseItems() {
        for space in Space.allCases {
            let from = PartitionKeys.prefix(self.id)
            self.storage.deleteRange(space, from: from, to: PartitionKeys.end(self.id))
        }
    }

    // MARK: The catalog's state

    private var stateKey: [UInt8] { PartitionKeys.foreign(self.id) }

    /// The state that the catalog had when it was last written whole.
    public func savedState() throws(StoreError) -> [UInt8]? {
        try self.storage.items.get(.meta, self.stateKey)
    }

    func saveState(_ state: [UInt8]) { self.storage.put(.meta, self.stateKey, state) }

    // MARK: Being given everything anew

    /// Nothing that is there counts until ``installed(through:)``.
    func install(_ beginning: SnapshotBeginning, behind base: LogPosition) {
        self.eraseKeepingVote(behind: base)
        self.journal.setInstalling(true, self.id)
        self.persistConfiguration(beginning.members, at: beginning.membersIndex)
    }

    func install(_ record: SnapshotChunk.Record) {
        guard let space = Space(rawValue: record.space),
            record.key.starts(with: PartitionKeys.prefix(self.id))
        else { return }
        self.storage.put(space, record.key, record.value)
    }

    func installed(through applied: LogIndex) {
        self.applied(through: applied)
        self.journal.setInstalling(false, self.id)
    }
}

/// The entries of one group, as consensus reads them back.
///
/// Consensus is told that an entry is not there, whatever the reason; that it could not be read is
/// kept for the node, which must not go on with a log that it cannot read.
public final class StoredLog: LogStorage {
    private let journal: Journal
    private let group: PartitionID
    @exclusivity(unchecked) private(set) var failure: StoreError?

    init(_ journal: Journal, _ group: PartitionID) {
        self.journal = journal
        self.group = group
    }

    public func entries(_ from: LogIndex, through: LogIndex, bytesMax: Int) -> [Entry]? {
        do throws(StoreError) {
            return try self.journal.entries(
                self.group,
                from,
                through: through,
                bytesMax: bytesMax
            )
        } catch {
            self.failure = error
            return nil
        }
    }

    public func term(at index: LogIndex) -> Term? { self.journal.term(self.group, at: index) }
}
