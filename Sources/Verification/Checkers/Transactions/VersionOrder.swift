import History

/// The versions that a region itself wrote of one item, in their order.
///
/// Stamps give the order. A version without one stands next to what it replaced, or to what
/// replaced it, if answers tell. Chains that nothing ties to the others come last, and nobody knows
/// their places.
struct VersionOrder {
    struct Version {
        var act: Int
        var stamp: HistoryStamp?
        var name: WriteName?
        /// What its writer was told that it replaced.
        var replaced: Observed
        var isDelete: Bool
    }

    private let file: CaseFile
    private let fates: Fates
    /// By write: its place among the versions, or `CaseFile.none`.
    private var slots: [UInt32]
    private(set) var versions: [Version] = []
    /// How many versions have a place in the order.
    private(set) var placed = 0
    /// Whether any of them is a delete.
    private(set) var hasDeletes = false
    /// Where chains without a place begin.
    private(set) var chains: [Int] = []
    /// Deletes of which nobody knows what they did, if anything, in the order of their beginnings.
    private var vague: ArraySlice<UInt32> = []
    /// Where the first of them began; `UInt32.max` without one.
    private(set) var vagueFrom: UInt32 = .max

    init(_ file: CaseFile, _ fates: Fates) {
        self.file = file
        self.fates = fates
        self.slots = [UInt32](repeating: CaseFile.none, count: file.names.writeCount)
    }

    func slot(of write: WriteName) -> Int? {
        let slot = self.slots[Int(write.number)]
        return slot == CaseFile.none ? nil : Int(slot)
    }

    private mutating func file(_ slot: UInt32?) {
        for (index, version) in self.versions.enumerated() {
            guard let name = version.name else { continue }
            self.slots[Int(name.number)] = slot ?? UInt32(index)
        }
    }

    /// The next item; forgets the former.
    ///
    /// With `hasOthers` it may hold versions from elsewhere.
    mutating func build(
        _ key: Int,
        _ region: RegionRank,
        _ life: Life,
        hasOthers: Bool,
        _ acts: inout Acts
    ) {
        self.file(CaseFile.none)
        self.versions.removeAll(keepingCapacity: true)
        self.chains.removeAll(keepingCapacity: true)
        self.vague = []
        for row in life.rows { self.add(row, hasOthers: hasOthers, acts) }
        self.file(nil)
        // A region that came back was given its own former versions, too.
        if life.partition == nil { self.addUntold(key, region, &acts) }
        self.vagueFrom = self.vague.first.map { self.file.operation($0).invoked } ?? .max
        self.arrange(mayAppend: !hasOthers)
        self.hasDeletes = self.versions.contains(where: \.isDelete)
        self.file(nil)
    }

    private mutating func add(_ row: UInt32, hasOthers: Bool, _ acts: Acts) {
        let operation = self.file.operation(row)
        guard let write = operation.write else { return }
        let stamp = operation.stamp ?? self.fates.stamp(of: write)
        if operation.kind == .delete, stamp == nil, operation.seen.name == nil {
            if operation.mayHaveWritten, operation.seen == .unknown { self.vague.append(row) }
            return
        }
        // Another region's delete came in before this one was carried out.
        if hasOthers, operation.kind == .delete, stamp == nil, operation.outcome == .ok { return }
        // A write of its own that nobody saw, and whose answer tells nothing, binds nobody.
        let isTold = stamp != nil || operation.seen != .unknown || operation.isPart
        guard let act = acts[row], isTold || self.fates.isSeen(write) else { return }
        self.versions.append(
            Version(
                act: act,
                stamp: stamp,
                name: write,
                replaced: operation.seen,
                isDelete: operation.kind == .delete
            )
        )
    }

    /// Versions of the region of which only its replicas tell: those of deletes without an answer.
    private mutating func addUntold(_ key: Int, _ region: RegionRank, _ acts: inout Acts) {
        var untold: [(stamp: HistoryStamp, row: UInt32)] = []
        for row in self.file.applied[key] {
            let record = self.file.decision(row)
            guard record.region == region, record.stamp.region == region,
                record.decision == .applied
            else { continue }
            let slot = record.write.name.flatMap { self.slot(of: $0) }
            if let slot, self.versions[slot].stamp == record.stamp { continue }
            untold.append((record.stamp, row))
        }
        guard !untold.isEmpty else { return }
        var known = Set(self.versions.compactMap(\.stamp))
        untold.sort { ($0.stamp, $0.row) < ($1.stamp, $1.row) }
        for (stamp, row) in untold where known.insert(stamp).inserted {
            let record = self.file.decision(row)
            // An update without a name leaves an earlier one's in the item.
            let isOwn = record.write.name.map { self.file.writer(of: $0) == nil } ?? false
            let maker = record.isDelete ? self.takeMaker(ofDeleteAt: record.rank) : nil
            self.versions.append(
                Version(
                    act: maker.flatMap { acts[$0] } ?? acts.addUntold(at: record.rank),
                    stamp: stamp,
                    name: maker.flatMap { self.file.operation($0).write }
                        ?? (isOwn ? record.write.name : nil),
                    replaced: .unknown,
                    isDelete: record.isDelete
                )
            )
        }
    }

    /// The only vague delete that can have made a version that was there at a position; it is no
    /// longer vague.
    private mutating func takeMaker(ofDeleteAt rank: UInt32) -> UInt32? {
        let first = self.vague.prefix(2).filter { self.file.operation($0).invoked < rank }
        return first.count == 1 ? self.vague.popFirst() : nil
    }

    // MARK: Order

    private mutating func arrange(mayAppend: Bool) {
        self.versions.sort { left, right in
            guard let mine = left.stamp, let yours = right.stamp else { return left.stamp != nil }
            return (mine, left.act) < (yours, right.act)
        }
        self.placed = self.versions.count { $0.stamp != nil }
        guard self.placed < self.versions.count else { return }
        self.file(nil)
        self.arrangeChains()
        if mayAppend, self.mayAppendLast {
            self.placed = self.versions.count
            self.chains = []
        }
        // Stamps are looked up among all that have a place.
        for index in 0..<self.placed where self.versions[index].stamp == nil {
            self.versions[index].stamp =
                index > 0 ? self.versions[index - 1].stamp : HistoryStamp(0, 0)
        }
    }

    /// Puts what has no stamp next to what it replaced, or before what replaced it.
    private mutating func arrangeChains() {
        let makers = self.versions.map { version in
            version.replaced.name.flatMap { self.slot(of: $0) }
        }
        var heirs = [[Int]](repeating: [], count: makers.count)
        for (index, maker) in makers.enumerated().reversed() where index >= self.placed {
            if let maker { heirs[maker].append(index) }
        }
        var order: [Int] = []
        var isDone = [Bool](repeating: false, count: makers.count)
        /// A version and those without stamps that follow it.
        func place(_ first: Int) {
            var next = [first]
            while let index = next.popLast() {
                guard !isDone[index] else { continue }
                isDone[index] = true
                order.append(index)
                next += heirs[index]
            }
        }
        let stamped = self.placed
        /// The first of the versions without stamps that lead to this one; in a circle, any.
        func head(of index: Int) -> Int {
            var head = index
            var length = 0
            while let maker = makers[head], maker >= stamped, !isDone[maker], length < makers.count
            {
                head = maker
                length += 1
            }
            return head
        }
        for index in 0..<stamped {
            let first = head(of: index)
            if first != index { place(first) }
            place(index)
        }
        self.placed = order.count
        /// Of chains whose writers were told what was there before.
        var toldCount = 0
        for isTold in [true, false] {
            for index in stamped..<makers.count where !isDone[index] {
                let first = head(of: index)
                guard (self.versions[first].replaced != .unknown) == isTold else { continue }
                if isTold { toldCount += 1 }
                self.chains.append(order.count)
                place(first)
                place(index)
            }
        }
        self.versions = order.map { self.versions[$0] }
        // Where there are no stamps, a chain is the order if there is no other like it.
        if self.placed == 0, toldCount == 1 || self.chains.count == 1 {
            self.chains.removeFirst()
            self.placed = self.chains.first ?? order.count
        }
    }

    /// Whether a single version without a place can only be the last: before any other it would
    /// have been seen by the writer of that.
    private var mayAppendLast: Bool {
        guard self.placed > 0, self.placed == self.versions.count - 1, self.vagueFrom == .max,
            let last = self.versions.last, last.replaced == .unknown, !last.isDelete
        else { return false }
        return (0..<self.placed).allSatisfy { index in
            let replaced = self.versions[index].replaced
            guard index > 0 else { return replaced != .unknown }
            let before = self.versions[index - 1]
            if before.isDelete { return replaced == .nothing }
            return replaced.name.map { $0 == before.name } ?? false
        }
    }

    // MARK: Places

    /// Where a stamp stands: the version that has it, or else the first that is newer.
    func place(of stamp: HistoryStamp) -> (index: Int, isExact: Bool) {
        let index = self.versions[..<self.placed].end { $0.stamp.map { $0 < stamp } ?? false }
        return (index, index < self.placed && self.versions[index].stamp == stamp)
    }
}

/// When an item was not there: before its first version, and after each delete.
struct Absences {
    struct Gap {
        /// The delete that it begins with, or -1.
        var start: Int
        /// The version that ends it; as many as there are versions if none does.
        var end: Int
    }

    let gaps: [Gap]
    /// The position before which neither a gap nor a later one can have begun.
    private let begins: [UInt32]
    /// The position after which neither a gap nor an earlier one can have gone on.
    private let ends: [UInt32]

    init(_ order: VersionOrder, _ acts: Acts) {
        let versions = order.versions[..<order.placed]
        var gaps: [Gap] = []
        var start: Int? = -1
        for (index, version) in versions.enumerated() {
            if version.isDelete {
                start = start ?? index
            } else if let begun = start {
                gaps.append(Gap(start: begun, end: index))
                start = nil
            }
        }
        if let start { gaps.append(Gap(start: start, end: versions.count)) }
        var begins = gaps.map { $0.start < 0 ? 0 : acts.all[versions[$0.start].act].begins }
        var ends = gaps.map { $0.end < versions.count ? acts.all[versions[$0.end].act].ends : .max }
        for index in gaps.indices.dropLast().reversed() {
            begins[index] = min(begins[index], begins[index + 1])
        }
        for index in gaps.indices.dropFirst() { ends[index] = max(ends[index], ends[index - 1]) }
        self.gaps = gaps
        self.begins = begins
        self.ends = ends
    }

    /// The first and the last gap in which an act may have been, as far as real time tells; the
    /// first is behind the last when there is none.
    func range(of act: Act) -> (first: Int, last: Int) {
        (self.ends.end { $0 < act.begins }, self.begins.end { $0 < act.ends } - 1)
    }
}
