public import ControlAPI
public import JSON
import Primitives

/// Assigns a permanent number to every write that lost to another region's write.
///
/// Each region resolves conflicts independently, so one write may lose to different winners. The
/// index has one entry per loser, with the newest winner. The details are read from a ledger on
/// demand. An update evaluates only the losers that changed, and a query only those it returns.
public struct ConflictIndex: Sendable {
    /// The ledger of one partition in one region.
    public struct ConflictLogID: Hashable, Sendable {
        public var region: String
        public var partition: UInt64

        public init(region: String, partition: UInt64) {
            self.region = region
            self.partition = partition
        }
    }

    public struct IndexedConflict: Equatable, Sendable {
        public fileprivate(set) var number: Int
        /// The earliest decision for this winner, nanoseconds since 1970.
        public fileprivate(set) var decidedAt: UInt64
        /// The decision's position in each ledger.
        public fileprivate(set) var positions: [ConflictLogID: UInt64]
        /// The regions in which the write lost, to any winner.
        public fileprivate(set) var regions: [String] = []
        /// How far the winner's timestamp was ahead of real time, if a region knows.
        public fileprivate(set) var winnerLead: Int?
        public fileprivate(set) var loserLead: Int?
        /// How many writes of the loser's transaction are known to have lost; zero outside a
        /// transaction.
        public fileprivate(set) var lostTogether = 0
        /// Whether the winner may have followed the loser, after a tombstone's collection.
        public fileprivate(set) var isUncertain = false
    }

    private struct WriteTimestamp: Comparable {
        var time: UInt64
        var region: String

        static func < (_ lhs: Self, _ rhs: Self) -> Bool {
            lhs.time != rhs.time ? lhs.time < rhs.time : lhs.region < rhs.region
        }
    }

    /// One ledger's entry for a losing write.
    private struct Decision {
        /// The index in `ledgers`.
        var ledger: Int
        var position: UInt64
        var at: UInt64
        var winner: WriteTimestamp
        var winnerLead: Int64?
        var loserLead: Int64?
        var isDelete: Bool
        var isConcurrent: Bool
    }

    private struct Loser {
        var key: UInt64
        var time: UInt64
        /// The index in `tables`.
        var table: Int
        /// The hash of the write's transaction, or zero for none.
        var transaction: UInt64 = 0
        var decisions: [Decision] = []
        /// The conflict number, or zero until one is assigned.
        var number = 0
        /// The time of its entry in `order`, if it has one.
        var listedAt: UInt64?
        var isUncertain = false
    }

    private struct Ledger {
        var id: ConflictLogID
        /// The index in `tables`.
        var table: Int
        var readPosition: UInt64 = 0
        var entries: [(position: UInt64, loser: UInt64)] = []
        var isReadable = true
        var hasThirdRegion = false
    }

    private struct Table {
        var name: String
        var listed = 0
        var uncertain = 0
    }

    private var ledgers: [Ledger] = []
    private var ledgerIndexes: [ConflictLogID: Int] = [:]
    private var tables: [Table] = []
    /// The losing writes that some ledger keeps, by their hashes.
    private var losers: [UInt64: Loser] = [:]
    /// The losers that the next update must evaluate.
    private var changed: Set<UInt64> = []
    private var order = ConflictOrder()
    /// The number of losers of each transaction.
    private var transactionLosses: [UInt64: Int] = [:]
    private var retention = TombstoneRetention()
    /// The numbers that an earlier run assigned to conflicts that have not been read again yet.
    private var savedNumbers: [UInt64: Int] = [:]
    /// The saved numbers from a release that kept no totals; their conflicts count when read again.
    private var uncountedNumbers: [UInt64: Int] = [:]
    /// The numbers of conflicts that no ledger keeps, so that a resent loser does not count twice.
    private var droppedNumbers: [UInt64: Int] = [:]
    private var nextNumber = 1
    var totals = ConflictTotals()
    /// The highest number among the conflicts that were read.
    public private(set) var highestNumber = 0
    /// The number of times that updates have evaluated a loser, as a measure of their work.
    public private(set) var evaluations = 0

    public static let droppedNumbersMax = 65_536

    public init() {}

    /// The index's memory use, which the ledgers' size limits bound.
    public var bytes: Int {
        let entries = self.ledgers.reduce(0) { $0 + $1.entries.count }
        var bytes = entries * MemoryLayout<(Decision, UInt64, UInt64)>.stride
        bytes += self.losers.capacity * MemoryLayout<(UInt64, Loser)>.stride
        bytes += self.order.entries.count * MemoryLayout<ConflictOrder.Entry>.stride
        return bytes + self.droppedNumbers.capacity * MemoryLayout<(UInt64, Int)>.stride
    }

    /// How far a ledger has been read.
    public func readPosition(of ledger: ConflictLogID) -> UInt64 {
        self.ledgerIndexes[ledger].map { self.ledgers[$0].readPosition } ?? 0
    }

    // MARK: Updates

    /// Adds a ledger's next entries, which ``update(readable:retention:keeping:)`` then numbers.
    public mutating func append(_ conflicts: [ConflictSummary], of id: ConflictLogID) {
        guard let name = conflicts.first?.table else { return }
        let ledger = self.findOrAddLedger(id, table: name)
        var positions: [UInt64] = []
        for conflict in conflicts where conflict.number > self.ledgers[ledger].readPosition {
            positions.append(conflict.number)
            self.ledgers[ledger].readPosition = conflict.number
            self.ledgers[ledger].entries.append((conflict.number, conflict.loser))
            let decision = Decision(
                ledger: ledger,
                position: conflict.number,
                at: conflict.decidedAt,
                winner: WriteTimestamp(time: conflict.winnerTime, region: conflict.winnerRegion),
                winnerLead: conflict.winnerLead,
                loserLead: conflict.loserLead,
                isDelete: conflict.isDelete,
                isConcurrent: conflict.isConcurrent
            )
            let table = self.ledgers[ledger].table
            let new = Loser(key: conflict.key, time: conflict.loserTime, table: table)
            self.losers[conflict.loser, default: new].decisions.append(decision)
            if conflict.transaction != 0, self.losers[conflict.loser]?.transaction == 0 {
                self.losers[conflict.loser]?.transaction = conflict.transaction
                self.transactionLosses[conflict.transaction, default: 0] += 1
            }
            self.changed.insert(conflict.loser)
        }
        self.totals.markRead(positions, of: id, in: name)
    }

    private mutating func findOrAddLedger(_ id: ConflictLogID, table name: String) -> Int {
        let table = self.tables.firstIndex { $0.name == name } ?? self.tables.count
        if table == self.tables.count { self.tables.append(Table(name: name)) }
        if let ledger = self.ledgerIndexes[id] {
            self.ledgers[ledger].table = table
            return ledger
        }
        self.ledgerIndexes[id] = self.ledgers.count
        self.ledgers.append(Ledger(id: id, table: table))
        return self.ledgers.count - 1
    }

    /// Numbers new conflicts in decision order, and drops those that no ledger keeps.
    ///
    /// Queries then list the conflicts of the `readable` ledgers, by default all of them. Returns
    /// whether any conflict was numbered.
    public mutating func update(
        readable: Set<ConflictLogID>? = nil,
        retention: TombstoneRetention = TombstoneRetention(),
        keeping isKept: (ConflictLogID, UInt64) -> Bool
    ) -> Bool {
        let hasNew = self.numberNewLosers()
        for index in self.ledgers.indices where !self.ledgers[index].entries.isEmpty {
            self.prune(ledger: index, keeping: isKept)
            let ledger = self.ledgers[index]
            let isReadable = readable?.contains(ledger.id) ?? true
            let hasThirdRegion = self.totals.mayHaveHadThirdRegion(self.tables[ledger.table].name)
            if isReadable != ledger.isReadable || hasThirdRegion != ledger.hasThirdRegion
                || retention != self.retention
            {
                self.ledgers[index].isReadable = isReadable
                self.ledgers[index].hasThirdRegion = hasThirdRegion
                for entry in ledger.entries { self.changed.insert(entry.loser) }
            }
        }
        self.retention = retention
        self.evaluateChangedLosers()
        return hasNew
    }

    private mutating func numberNewLosers() -> Bool {
        var new: [(at: UInt64, hash: UInt64, table: Int)] = []
        for hash in self.changed {
            guard let loser = self.losers[hash], loser.number == 0 else { continue }
            new.append((loser.decisions.reduce(UInt64.max) { min($0, $1.at) }, hash, loser.table))
        }
        new.sort { $0.at != $1.at ? $0.at < $1.at : $0.hash < $1.hash }
        for (_, hash, table) in new {
            let counted =
                self.savedNumbers.removeValue(forKey: hash)
                ?? self.droppedNumbers.removeValue(forKey: hash)
            if counted == nil { self.totals.countLoser(in: self.tables[table].name) }
            let known = counted ?? self.uncountedNumbers.removeValue(forKey: hash)
            let number = known ?? self.nextNumber
            if known == nil { self.nextNumber += 1 }
            self.losers[hash]?.number = number
            self.highestNumber = max(self.highestNumber, number)
        }
        return !new.isEmpty
    }

    /// Drops the entries that a ledger has discarded, which are always its oldest or all of them.
    private mutating func prune(ledger: Int, keeping isKept: (ConflictLogID, UInt64) -> Bool) {
        let (id, entries) = (self.ledgers[ledger].id, self.ledgers[ledger].entries)
        let gone = entries.prefix { !isKept(id, $0.position) }
        guard !gone.isEmpty else { return }
        for (position, hash) in gone {
            self.losers[hash]?.decisions.removeAll {
                $0.ledger == ledger && $0.position == position
            }
            self.changed.insert(hash)
        }
        self.ledgers[ledger].entries = Array(entries.dropFirst(gone.count))
    }

    /// Updates the order and the counts, and drops the losers that have no decision left.
    private mutating func evaluateChangedLosers() {
        var removed: [ConflictOrder.Entry] = []
        var added: [ConflictOrder.Entry] = []
        var dropped: [UInt64: Int] = [:]
        for hash in exchange(&self.changed, with: []) {
            guard let old = self.losers[hash] else { continue }
            self.evaluations += 1
            var loser = old
            loser.listedAt = self.findWinner(over: old, onlyReadable: true)?.at
            loser.isUncertain = self.isUncertain(old)
            if loser.listedAt != old.listedAt {
                func makeEntry(at: UInt64) -> ConflictOrder.Entry {
                    .init(at: at, number: old.number, loser: hash, key: old.key, table: old.table)
                }
                if let at = old.listedAt { removed.append(makeEntry(at: at)) }
                if let at = loser.listedAt { added.append(makeEntry(at: at)) }
            }
            if old.isUncertain { self.tables[old.table].uncertain -= 1 }
            if loser.isUncertain { self.tables[old.table].uncertain += 1 }
            self.losers[hash] = loser.decisions.isEmpty ? nil : loser
            guard loser.decisions.isEmpty else { continue }
            dropped[hash] = old.number
            if old.isUncertain { self.totals.markUncertainDropped(in: self.tables[old.table].name) }
            if let count = self.transactionLosses[old.transaction] {
                self.transactionLosses[old.transaction] = count > 1 ? count - 1 : nil
            }
        }
        for entry in removed { self.tables[entry.table].listed -= 1 }
        for entry in added { self.tables[entry.table].listed += 1 }
        self.order.update(removing: removed, adding: added)
        self.addDroppedNumbers(dropped)
        // A dictionary never releases its capacity.
        if self.losers.count < self.losers.capacity / 8 {
            self.losers = Dictionary(uniqueKeysWithValues: self.losers.map { ($0.key, $0.value) })
        }
    }

    /// Returns a loser's newest winner, and the time of the first decision for that winner.
    private func findWinner(over loser: Loser, onlyReadable: Bool) -> (
        timestamp: WriteTimestamp, at: UInt64
    )? {
        var newest: WriteTimestamp?
        for decision in loser.decisions
        where !onlyReadable || self.ledgers[decision.ledger].isReadable {
            newest = max(newest ?? decision.winner, decision.winner)
        }
        guard let newest else { return nil }
        var at = UInt64.max
        for decision in loser.decisions where decision.winner == newest {
            at = min(at, decision.at)
        }
        return (newest, at)
    }

    /// Returns whether a conflict may be false.
    ///
    /// Collecting a tombstone restarts the item's version vector, so later versions look
    /// concurrent with earlier ones. With two regions, the false loser is the delete, and the
    /// winner's region never records it. With more, the winner can build on a third region's write.
    private func isUncertain(_ loser: Loser) -> Bool {
        for decision in loser.decisions {
            let time = min(decision.winner.time, decision.at)
            guard decision.isConcurrent, self.retention.allowsCollection(of: loser.time, by: time)
            else { return false }
            let ledger = self.ledgers[decision.ledger]
            guard
                ledger.hasThirdRegion
                    || decision.isDelete && decision.winner.region != ledger.id.region
            else { return false }
        }
        return !loser.decisions.isEmpty
    }

    private mutating func addDroppedNumbers(_ numbers: [UInt64: Int]) {
        self.droppedNumbers.merge(numbers) { $1 }
        let excess = self.droppedNumbers.count - Self.droppedNumbersMax
        guard excess > 0 else { return }
        let oldest = self.droppedNumbers.values.sorted()[excess]
        self.droppedNumbers = self.droppedNumbers.filter { $0.value >= oldest }
    }

    // MARK: Queries

    /// Counts the conflicts of one table or of all: those that can be listed, and uncertain ones.
    public func counts(of name: String? = nil) -> (listed: Int, uncertain: Int) {
        let tables = self.tables.filter { name == nil || $0.name == name }
        return (tables.reduce(0) { $0 + $1.listed }, tables.reduce(0) { $0 + $1.uncertain })
    }

    /// Returns the latest conflicts in the readable ledgers, newest first.
    ///
    /// `key` selects one item, and must be in the canonical form that nodes report. `cursor`
    /// skips the conflict with that time and number, and all newer ones.
    public func latestConflicts(
        max limit: Int = .max,
        table name: String? = nil,
        key: JSONValue? = nil,
        before cursor: (at: UInt64, number: Int)? = nil
    ) -> [IndexedConflict] {
        let table = self.tables.firstIndex { $0.name == name }
        guard name == nil || table != nil else { return [] }
        let key = key.map { XXHash64.hash($0.serialized()) }
        let end = self.order.countBefore(at: cursor?.at ?? .max, number: cursor?.number ?? .max)
        var latest: [IndexedConflict] = []
        for entry in self.order.entries[..<end].reversed() {
            guard latest.count < limit else { break }
            guard (table ?? entry.table) == entry.table, (key ?? entry.key) == entry.key,
                let conflict = self.losers[entry.loser].flatMap(self.makeIndexedConflict)
            else { continue }
            latest.append(conflict)
        }
        return latest
    }

    /// Returns one conflict, using unreadable ledgers only if no readable one has it.
    public func conflict(withID number: Int) -> IndexedConflict? {
        let listed = self.order.entries.last { $0.number == number }.flatMap {
            self.losers[$0.loser]
        }
        let loser = listed ?? self.losers.values.first { $0.number == number }
        return loser.flatMap(self.makeIndexedConflict)
    }

    private func makeIndexedConflict(for loser: Loser) -> IndexedConflict? {
        guard let winner = self.findWinner(over: loser, onlyReadable: loser.listedAt != nil) else {
            return nil
        }
        var entry = IndexedConflict(number: loser.number, decidedAt: winner.at, positions: [:])
        entry.isUncertain = loser.isUncertain
        entry.lostTogether = self.transactionLosses[loser.transaction] ?? 0
        entry.regions = Set(loser.decisions.map { self.ledgers[$0.ledger].id.region }).sorted()
        for decision in loser.decisions where decision.winner == winner.timestamp {
            entry.positions[self.ledgers[decision.ledger].id] = decision.position
            if let lead = decision.winnerLead { entry.winnerLead = Int(lead) }
            if let lead = decision.loserLead { entry.loserLead = Int(lead) }
        }
        return entry
    }

    /// Marks the saved conflicts that no ledger has as dropped, and returns whether there were any.
    ///
    /// Call it only after all ledgers have been read.
    public mutating func dropOrphanedConflictIDs() -> Bool {
        let hadAny = !self.savedNumbers.isEmpty || !self.uncountedNumbers.isEmpty
        self.addDroppedNumbers(self.savedNumbers)
        (self.savedNumbers, self.uncountedNumbers) = ([:], [:])
        return hadAny
    }

    // MARK: On disk

    /// The file's contents: the next number, one line per conflict, and the totals.
    ///
    /// The totals include only the conflicts after the line `counted`.
    public var text: String {
        var bytes = Array("\(self.nextNumber)\n".utf8)
        for (loser, number) in self.uncountedNumbers {
            Self.appendLine(number: number, loser: loser, to: &bytes)
        }
        bytes += "counted\n".utf8
        for numbers in [self.savedNumbers, self.droppedNumbers] {
            for (loser, number) in numbers {
                Self.appendLine(number: number, loser: loser, to: &bytes)
            }
        }
        for (hash, loser) in self.losers {
            Self.appendLine(number: loser.number, loser: hash, to: &bytes)
        }
        bytes += self.totals.text.utf8
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Formats a line without allocating strings, because every save writes all lines.
    private static func appendLine(number: Int, loser: UInt64, to bytes: inout [UInt8]) {
        // Two numbers have at most 20 digits each, and a separator follows each.
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 42) { line in
            var start = line.count
            func prepend(_ value: UInt64, separator: UInt8) {
                start -= 1
                line[start] = separator
                var rest = value
                repeat {
                    start -= 1
                    line[start] = UInt8(ascii: "0") + UInt8(rest % 10)
                    rest /= 10
                } while rest > 0
            }
            prepend(loser, separator: UInt8(ascii: "\n"))
            prepend(UInt64(number), separator: UInt8(ascii: " "))
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: line[start...]))
        }
    }

    /// Parses ``text``, skipping malformed lines.
    public init(text: String) {
        let lines = text.split(separator: "\n")
        var (isCounted, greatest) = (false, 0)
        for line in lines.dropFirst() {
            let fields = line.split(separator: " ")
            guard fields.count == 2, let number = Self.parseNumber(fields[0]),
                let identity = UInt64(fields[1])
            else {
                if line == "counted" { isCounted = true }
                self.totals.load(fields)
                continue
            }
            if isCounted {
                self.savedNumbers[identity] = number
            } else {
                self.uncountedNumbers[identity] = number
            }
            greatest = max(greatest, number)
        }
        self.nextNumber = max(lines.first.flatMap(Self.parseNumber) ?? 1, greatest + 1)
    }

    /// Parses a conflict number that is positive, and leaves room for later ones.
    private static func parseNumber(_ text: Substring) -> Int? {
        guard let number = Int(text), number > 0, number < Int.max / 2 else { return nil }
        return number
    }
}
