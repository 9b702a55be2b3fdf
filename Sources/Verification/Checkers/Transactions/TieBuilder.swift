import History

/// What an act needs of an item, and what it leaves: to try orders where ties do not decide.
struct Touch {
    enum Need: Equatable {
        case any
        /// There is no item.
        case nothing
        /// The item is this version.
        case version(UInt32)
    }

    var act: UInt32
    var item: UInt32
    var need: Need
    /// No tie says what it replaced: it may not take from others what they need.
    var yields = false
    /// `.any` leaves all as it is.
    var leaves: Need
}

/// Finds out what came before what in one region, item by item.
///
/// The order of an item's versions is that of their stamps. Who wrote one comes before who saw it,
/// and before who wrote the next; who saw it comes before who wrote the next.
///
/// **Other regions** send their versions one by one, whenever they like, so they bind nobody: a
/// version from elsewhere has no act here. Who saw it comes before the next version that this
/// region wrote, since stamps only grow; nothing follows from when it came.
struct TieBuilder {
    private let file: CaseFile
    private let fates: Fates
    private let region: RegionRank
    private(set) var acts: Acts
    private var order: VersionOrder
    private(set) var ties = TieList()
    /// Of items for which ties do not decide all.
    private(set) var touches: [Touch] = []
    /// Their keys.
    private(set) var openItems: [Int] = []
    private(set) var versionCount: UInt32 = 0
    /// Why not all is known.
    private(set) var doubt: String?
    private(set) var steps = 0

    // Of the item at hand.
    private var key = 0
    private var hasOthers = false
    private var isOpen = false
    private var absences: Absences?

    private enum Sight {
        case untold
        case version(Int)
        /// Something from elsewhere, older than this version of the region's own.
        case before(Int)
        /// There was no item, and nobody tells since when.
        case nothing
    }

    init(_ file: CaseFile, _ fates: Fates, in region: RegionRank) {
        self.file = file
        self.fates = fates
        self.region = region
        self.acts = Acts(file, fates, in: region)
        self.order = VersionOrder(file, fates)
    }

    /// Adds what one item tells; `hasOthers` if other regions may have written it.
    mutating func add(_ key: Int, _ life: Life, hasOthers: Bool) {
        self.steps += life.rows.count
        for row in life.rows {
            guard let write = self.file.operation(row).write, self.file.isShared(write) else {
                continue
            }
            return self.doubt(key, "two operations write \(self.file.names.display(write))")
        }
        self.key = key
        self.hasOthers = hasOthers || life.partition != nil
        self.isOpen = false
        self.absences = nil
        self.order.build(key, self.region, life, hasOthers: self.hasOthers, &self.acts)
        self.tieVersions()
        let hasLines = self.file.applied[key].contains {
            self.file.decision($0).region == self.region
        }
        for row in life.rows {
            let operation = self.file.operation(row)
            guard let act = self.acts[row] else {
                if self.fates.isHidden(operation) { self.isOpen = true }
                continue
            }
            self.tie(act, self.sight(operation), operation)
            // A delete that says nothing of itself took place all the same.
            guard operation.isPart, self.isVague(operation) else { continue }
            self.isOpen = true
            // Where replicas tell what they applied, it found nothing.
            if self.hasOthers, !self.order.versions.isEmpty, !hasLines {
                self.doubtPlace(of: operation.write)
            }
        }
        if let chain = self.order.chains.first, self.hasOthers {
            self.doubtPlace(of: self.order.versions[chain].name)
        } else if !self.hasOthers, self.isOpen || !self.order.chains.isEmpty {
            self.keepTouches(life)
        }
    }

    private mutating func doubt(_ key: Int, _ reason: String) {
        guard self.doubt == nil else { return }
        let region = self.file.names.display(region: self.region)
        self.doubt = "\(self.file.text(key)) in \(region): \(reason)"
    }

    private mutating func doubtPlace(of write: WriteName?) {
        let name = write.map { self.file.names.display($0) } ?? "a version"
        self.doubt(self.key, "the position of \(name) in the version order is unknown")
    }

    private func actOf(_ version: Int) -> Int { self.order.versions[version].act }

    /// The end of the chain, or of the order, in which a version stands.
    private func end(of version: Int) -> Int {
        guard version >= self.order.placed else { return self.order.placed }
        let next = self.order.chains.end { $0 <= version }
        return next < self.order.chains.count ? self.order.chains[next] : self.order.versions.count
    }

    private mutating func tieVersions() {
        self.steps += self.order.versions.count
        for version in self.order.versions.indices.dropLast()
        where version + 1 < self.end(of: version) {
            self.ties.add(self.actOf(version), self.actOf(version + 1), .newer, self.key)
        }
    }

    /// A delete that no version of the order is known to be of.
    private func isVague(_ operation: Operation) -> Bool {
        operation.kind == .delete && operation.mayHaveWritten && operation.seen == .unknown
            && operation.write.flatMap { self.order.slot(of: $0) } == nil
    }

    /// Without an answer, and on condition of a version that nobody saw: a leader may sweep what it
    /// has only proposed.
    private func needsUnseen(_ operation: Operation) -> Bool {
        guard operation.outcome == .open, case .previous(let write) = operation.condition
        else { return false }
        return self.order.slot(of: write) == nil && !self.fates.isSeen(write)
    }

    // MARK: Sights

    private mutating func sight(_ operation: Operation) -> Sight {
        var seen = operation.seen
        if seen == .unknown {
            switch operation.condition {
            case .previous(let write): seen = .write(write)
            case .exists(false): seen = .nothing
            case .exists(true), .none: break
            }
        }
        // What a write's answer carries is its own stamp.
        var stamp = operation.kind == .get ? operation.stamp : nil
        if let write = seen.name {
            if let slot = self.order.slot(of: write) { return .version(slot) }
            stamp = stamp ?? self.fates.stamp(of: write)
        }
        if let stamp {
            let place = self.order.place(of: stamp)
            return place.isExact ? .version(place.index) : .before(place.index)
        }
        if seen == .nothing { return .nothing }
        // Before the first version there is nothing that it could be confused with.
        let own = operation.write.flatMap { self.order.slot(of: $0) }
        if seen != .unknown, !self.order.versions.isEmpty, own != 0 {
            self.doubtPlace(of: seen.name)
        }
        return .untold
    }

    private mutating func tie(_ act: Int, _ sight: Sight, _ operation: Operation) {
        switch sight {
        case .untold: break
        case .before(let next):
            guard next < self.order.placed else { return }
            self.ties.add(act, self.actOf(next), .replaced, self.key)
        case .version(let version):
            let next = version + 1
            let hasNext = next < self.end(of: version)
            // Who wrote the next version is tied to this one already.
            if !hasNext || self.actOf(next) != act {
                self.ties.add(self.actOf(version), act, .saw, self.key)
            }
            if hasNext { self.ties.add(act, self.actOf(next), .replaced, self.key) }
        case .nothing:
            // Another region's delete may have come at any time.
            guard !self.hasOthers else { return }
            let own = operation.write.flatMap { self.order.slot(of: $0) }
            self.tieAbsence(act, own)
        }
    }

    /// Ties an act that saw no item; `own` is the version that it wrote itself.
    private mutating func tieAbsence(_ act: Int, _ own: Int?) {
        let versions = self.order.versions
        if let own, own < self.order.placed, own == 0 || versions[own - 1].isDelete { return }
        guard self.order.vagueFrom == .max || self.order.vagueFrom > self.acts.all[act].ends else {
            self.isOpen = true
            return
        }
        guard self.order.chains.isEmpty else { return self.tieBeforeChains(act) }
        let absences = self.absences ?? Absences(self.order, self.acts)
        self.absences = absences
        var (first, last) = absences.range(of: self.acts.all[act])
        if let own { last = min(last, absences.gaps.end { $0.end <= own } - 1) }
        guard last >= 0 else { return }
        let end = absences.gaps[last].end
        if end < self.order.placed { self.ties.add(act, self.actOf(end), .replaced, self.key) }
        // Where real time leaves no gap, the tie before has closed a circle.
        first = min(first, last)
        let start = absences.gaps[first].start
        if start >= 0 { self.ties.add(self.actOf(start), act, .saw, self.key) }
        if first < last { self.isOpen = true }
    }

    /// Where nothing was ever deleted, there was no item only before all versions.
    private mutating func tieBeforeChains(_ act: Int) {
        guard !self.order.hasDeletes else {
            self.isOpen = true
            return
        }
        // Two are enough to show that both cannot have been first.
        let heads = (self.order.placed > 0 ? [0] : []) + self.order.chains
        for head in heads.prefix(2) { self.ties.add(act, self.actOf(head), .replaced, self.key) }
    }

    // MARK: What ties do not decide

    private mutating func keepTouches(_ life: Life) {
        let item = UInt32(self.openItems.count)
        self.openItems.append(self.key)
        let first = self.versionCount
        self.versionCount += UInt32(self.order.versions.count)
        let left = { (order: VersionOrder, version: Int) -> Touch.Need in
            order.versions[version].isDelete ? .nothing : .version(first + UInt32(version))
        }
        for row in life.rows {
            let operation = self.file.operation(row)
            let own = operation.write.flatMap { self.order.slot(of: $0) }
            let isVague = self.isVague(operation)
            // An order in which it never happened is as good as any.
            if isVague, !operation.isPart, self.needsUnseen(operation) { continue }
            let isSpare = isVague && !operation.isPart || self.fates.isHidden(operation)
            guard let act = self.acts[row] ?? (isSpare ? self.acts.spare(row, operation) : nil)
            else { continue }
            var touch = Touch(act: UInt32(act), item: item, need: .any, leaves: .any)
            switch self.sight(operation) {
            case .untold, .before: touch.yields = operation.kind.isWrite
            case .version(let version): touch.need = left(self.order, version)
            case .nothing: touch.need = .nothing
            }
            if let own { touch.leaves = left(self.order, own) }
            if operation.kind.isWrite, own.map({ $0 >= self.order.placed }) ?? true {
                touch.yields = true
            }
            if isVague {
                touch.leaves = .nothing
            } else if isSpare {
                // Something that nobody saw.
                touch.leaves = .version(self.versionCount)
                self.versionCount += 1
            }
            self.touches.append(touch)
        }
        for (index, version) in self.order.versions.enumerated()
        where self.acts.all[version.act].row == CaseFile.none {
            let leaves = left(self.order, index)
            self.touches.append(
                Touch(
                    act: UInt32(version.act),
                    item: item,
                    need: .any,
                    yields: true,
                    leaves: leaves
                )
            )
        }
    }
}
