import History

/// What became of each transaction, as its parts tell together.
///
/// One of unknown outcome has happened if anybody saw a version of it: then all its parts did. If
/// nobody did, it is as good as one that never happened, unless it deletes: that shows only as an
/// absence.
struct Fates {
    enum Fate: UInt8 {
        case unknown, happened, cancelled
        /// Nobody saw it, and an absence may be its doing.
        case hidden
    }

    /// By transaction.
    private(set) var fates: [Fate]
    /// Transactions of which one part succeeded and another was refused.
    private(set) var torn: [Int] = []
    /// By key: whether a transaction asked for it that happened, or may have.
    private(set) var isTouched: [Bool]
    /// By write: whether anybody saw its version.
    private var seen: [Bool]
    private let file: CaseFile
    /// Of writes whose own answers, and replicas, do not tell them.
    private var stamps: [WriteName: HistoryStamp] = [:]

    init(_ file: CaseFile) {
        let evidence = file.evidence
        self.file = file
        self.fates = [Fate](repeating: .unknown, count: evidence.transactions.count)
        self.isTouched = [Bool](repeating: false, count: file.keyCount)
        self.seen = [Bool](repeating: false, count: file.names.writeCount)
        for operation in evidence.operations {
            self.see(operation.seen, operation.kind == .get ? operation.stamp : nil)
        }
        for record in evidence.applied { self.see(record.write, nil) }
        for state in evidence.finals { self.see(state.write, state.stamp) }
        self.settle()
        for operation in evidence.operations where operation.isPart {
            let fate = self.fates[Int(operation.transaction)]
            if fate == .happened || fate == .hidden {
                self.isTouched[Int(operation.key.number)] = true
            }
        }
    }

    private mutating func see(_ observed: Observed, _ stamp: HistoryStamp?) {
        guard let write = observed.name else { return }
        self.seen[Int(write.number)] = true
        if let stamp, self.file.stamp(of: write) == nil { self.stamps[write] = stamp }
    }

    /// The stamp of a version, whoever tells it.
    func stamp(of write: WriteName) -> HistoryStamp? {
        self.file.stamp(of: write) ?? self.stamps[write]
    }

    func isSeen(_ write: WriteName) -> Bool { self.seen[Int(write.number)] }

    private mutating func settle() {
        var hasSucceeded = [Bool](repeating: false, count: self.fates.count)
        for operation in self.file.evidence.operations where operation.isPart {
            let number = Int(operation.transaction)
            switch operation.outcome {
            case .ok:
                hasSucceeded[number] = true
                if self.fates[number] != .cancelled { self.fates[number] = .happened }
            case .conditionFailed: self.fates[number] = .cancelled
            // A read without an answer has failed, whatever became of the writes beside it.
            case .failed: if operation.kind.isWrite { self.fates[number] = .cancelled }
            case .open:
                guard let write = operation.write, !self.file.isShared(write),
                    self.fates[number] == .unknown || self.fates[number] == .hidden
                else { continue }
                if self.isSeen(write) {
                    self.fates[number] = .happened
                } else if operation.kind == .delete {
                    self.fates[number] = .hidden
                }
            }
        }
        self.torn = self.fates.indices.filter {
            hasSucceeded[$0] && self.fates[$0] == .cancelled
        }
    }

    /// Whether a write is part of a transaction that may have happened, and that only an absence
    /// could show.
    func isHidden(_ operation: Operation) -> Bool {
        operation.isPart && operation.kind.isWrite
            && self.fates[Int(operation.transaction)] == .hidden
    }

    /// Whether an operation took part in what happened at one moment: as a part of a transaction,
    /// or as a write of its own that made a version.
    ///
    /// Other reads are not isolated: they may see a transaction's items one by one. So is what a
    /// condition saw that failed, and what a delete saw that found nothing.
    func hasPart(_ operation: Operation) -> Bool {
        guard operation.outcome == .ok || operation.outcome == .open else { return false }
        if operation.isPart { return self.fates[Int(operation.transaction)] == .happened }
        guard let write = operation.write, self.isTouched[Int(operation.key.number)] else {
            return false
        }
        if self.isSeen(write) { return true }
        guard operation.outcome == .ok else { return false }
        return operation.kind != .delete || operation.stamp != nil || operation.seen.name != nil
    }
}

/// A transaction, or a single write: what happens at one moment.
struct Act {
    /// Positions in the order of events: where its first part began and its last one ended.
    ///
    /// Zero and `UInt32.max` where nobody knows.
    var begins: UInt32
    var ends: UInt32
    /// Where it may well have happened: likely orders are tried first.
    var likely: UInt32
    /// The first of its operations; `CaseFile.none` for one of which only replicas tell.
    var row: UInt32 = CaseFile.none
    var partCount: UInt32 = 0
    /// It may have happened, and only an absence could show it.
    var isSpare = false
}

/// Everything that happened in one region, as far as transactions have to do with it.
struct Acts {
    private(set) var all: [Act] = []
    /// By row of the operations: its act, or -1.
    private var byRow: [Int32]
    /// By transaction.
    private var spares: [UInt32: Int] = [:]

    init(_ file: CaseFile, _ fates: Fates, in region: RegionRank) {
        let operations = file.evidence.operations
        self.byRow = [Int32](repeating: -1, count: operations.count)
        var byTransaction = [Int32](repeating: -1, count: fates.fates.count)
        for (row, operation) in operations.enumerated()
        where operation.region == region && fates.hasPart(operation) {
            var number = Int32(self.all.count)
            if operation.isPart {
                let known = byTransaction[Int(operation.transaction)]
                if known >= 0 { number = known }
                byTransaction[Int(operation.transaction)] = number
            }
            self.byRow[row] = number
            if Int(number) == self.all.count {
                self.all.append(Act(begins: .max, ends: 0, likely: 0, row: UInt32(row)))
            }
            self.widen(Int(number), by: operation)
        }
    }

    private mutating func widen(_ number: Int, by operation: Operation) {
        self.all[number].begins = min(self.all[number].begins, operation.invoked)
        self.all[number].ends = max(self.all[number].ends, operation.returned)
        let isOpen = self.all[number].ends == .max
        self.all[number].likely = isOpen ? self.all[number].begins : self.all[number].ends
        self.all[number].partCount += 1
    }

    subscript(row: UInt32) -> Int? {
        let act = self.byRow[Int(row)]
        return act < 0 ? nil : Int(act)
    }

    /// A version that a replica applied, and that no answer tells of.
    mutating func addUntold(at rank: UInt32) -> Int {
        self.all.append(Act(begins: 0, ends: .max, likely: rank))
        return self.all.count - 1
    }

    /// The act of an operation that may have happened, and that only an absence could show.
    mutating func spare(_ row: UInt32, _ operation: Operation) -> Int {
        if operation.isPart {
            if let known = self.spares[operation.transaction] { return known }
            self.spares[operation.transaction] = self.all.count
        }
        let begins = operation.invoked
        self.all.append(Act(begins: begins, ends: .max, likely: begins, row: row, isSpare: true))
        return self.all.count - 1
    }
}
