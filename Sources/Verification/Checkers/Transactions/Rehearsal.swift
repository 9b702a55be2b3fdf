/// Looks for an order of all acts where ties alone do not tell whether there is one.
///
/// Where a reader met no item, several absences may explain it; a version without a stamp may stand
/// anywhere. So acts are played one after another, as soon as all that must come before them
/// is done, the likeliest first; an act waits while an item is not as it saw it. An order that is
/// found proves the history good.
///
/// When all that is left waits in vain, some act was played too early: all is taken back to there,
/// and it has to wait for one that it had spoiled things for. Such lessons are tried one after
/// another, depth first. What is not found within the budget remains unknown.
struct Rehearsal {
    private let graph: ActGraph
    private let acts: [Act]
    private let touches: [Touch]
    private let byAct: Grouping
    private let stepsMax: Int
    private(set) var steps = 0

    /// By node: how many that must come before it are not done.
    private var left: [UInt32]
    private var isDone: [Bool]
    private var undone: Int
    private var ready = AgendaOfActs()
    private var played: [UInt32] = []
    /// By item.
    private var states: [Touch.Need]
    private var changes: [[Change]]
    /// By item: who waits for it to change; some of them may have been played since.
    private var waiting: [[UInt32]]
    /// By version: how many acts that need it are not done, without those that may be left out.
    private var wanted: [Int32]

    private struct Change {
        var before: Touch.Need
        /// Among those that were played.
        var place: Int
    }

    /// An act that has to wait for another although no tie says so.
    private struct Lesson: Equatable {
        var act: UInt32
        var spoiler: UInt32
    }

    private var lessons: [(lesson: Lesson, place: Int)] = []
    /// By the number of lessons that hold: those that were tried beside them.
    private var tried: [[Lesson]] = [[]]
    /// By act: who has to wait for it by a lesson.
    private var pupils: [UInt32: [UInt32]] = [:]

    /// With `mayHoldItems`, items may have been there before the history began.
    init(_ graph: ActGraph, _ builder: TieBuilder, mayHoldItems: Bool, stepsMax: Int) {
        let touches = builder.touches
        let itemCount = builder.openItems.count
        self.graph = graph
        self.acts = builder.acts.all
        self.touches = touches
        self.byAct = Grouping(rows: touches.count, groups: graph.actCount) { Int(touches[$0].act) }
        self.stepsMax = max(stepsMax, graph.edges.count * 4)
        self.left = [UInt32](repeating: 0, count: graph.nodeCount)
        self.isDone = [Bool](repeating: false, count: graph.nodeCount)
        self.undone = graph.nodeCount - builder.acts.all.count { $0.isSpare }
        self.states = [Touch.Need](repeating: mayHoldItems ? .any : .nothing, count: itemCount)
        self.changes = [[Change]](repeating: [], count: itemCount)
        self.waiting = [[UInt32]](repeating: [], count: itemCount)
        self.wanted = [Int32](repeating: 0, count: Int(builder.versionCount))
        for edge in graph.edges { self.left[Int(edge.target)] += 1 }
        for touch in touches { self.want(touch, 1) }
    }

    /// Nil when there is an order; else an item for which none was found.
    mutating func run() -> Int? {
        for node in self.left.indices { self.planIfReady(UInt32(node)) }
        // What may be left out is helped only where nothing else does.
        for (helpsSpares, end) in [(false, self.stepsMax / 2), (true, self.stepsMax)] {
            self.tried = [[]]
            repeat {
                while self.steps < end, let node = self.ready.next() { self.play(node) }
                if self.undone == 0 { return nil }
            } while self.steps < end && (self.learn(helpsSpares) || self.unlearn())
            while self.unlearn() {}
        }
        return self.waiting.firstIndex { $0.contains { self.isReady($0) } } ?? 0
    }

    private func isReady(_ node: UInt32) -> Bool {
        self.left[Int(node)] == 0 && !self.isDone[Int(node)]
    }

    /// Moments, and acts that leave all as it is, cannot hurt and so come first; what may be left
    /// out comes last.
    private mutating func planIfReady(_ node: UInt32) {
        guard self.isReady(node) else { return }
        var likely: UInt32 = 0
        if Int(node) < self.graph.actCount {
            let leavesAll = self.byAct[Int(node)].allSatisfy {
                self.touches[Int($0)].leaves == .any
            }
            let act = self.acts[Int(node)]
            if act.isSpare { likely = .max } else if !leavesAll { likely = act.likely }
        }
        self.ready.add(node, at: likely)
    }

    // MARK: Playing

    private func touches(of node: UInt32) -> ArraySlice<UInt32> {
        Int(node) < self.graph.actCount ? self.byAct[Int(node)] : []
    }

    private func isSpare(_ node: UInt32) -> Bool {
        Int(node) < self.graph.actCount && self.acts[Int(node)].isSpare
    }

    private mutating func play(_ node: UInt32) {
        self.steps += 1
        guard self.isReady(node) else { return }
        if let touch = self.unmet(node) {
            return self.waiting[Int(touch.item)].append(node)
        }
        for row in self.touches(of: node) { self.leave(self.touches[Int(row)]) }
        self.played.append(node)
        self.isDone[Int(node)] = true
        if !self.isSpare(node) { self.undone -= 1 }
        for edge in self.graph.edges(from: Int(node)) {
            self.release(self.graph.edges[edge].target)
        }
        for act in self.pupils[node] ?? [] { self.release(act) }
    }

    private mutating func release(_ node: UInt32) {
        self.steps += 1
        self.left[Int(node)] -= 1
        self.planIfReady(node)
    }

    /// The first of an act's items that is not as it must be.
    private func unmet(_ node: UInt32) -> Touch? {
        for row in self.touches(of: node) {
            let touch = self.touches[Int(row)]
            if !self.meets(self.states[Int(touch.item)], touch) { return touch }
        }
        return nil
    }

    private func meets(_ state: Touch.Need, _ touch: Touch) -> Bool {
        if touch.yields, case .version(let version) = state {
            let isOwn = touch.need == state && !self.isSpare(touch.act)
            guard self.wanted[Int(version)] <= (isOwn ? 1 : 0) else { return false }
        }
        return touch.need == .any || state == .any || state == touch.need
    }

    private mutating func want(_ touch: Touch, _ change: Int32) {
        guard case .version(let version) = touch.need, !self.isSpare(touch.act) else { return }
        self.wanted[Int(version)] += change
    }

    private mutating func leave(_ touch: Touch) {
        let item = Int(touch.item)
        let state = self.states[item]
        self.want(touch, -1)
        var next = touch.leaves
        // What was there before the history began is known once it is seen.
        if next == .any { next = state == .any ? touch.need : state }
        if next != state {
            self.changes[item].append(Change(before: state, place: self.played.count))
            self.states[item] = next
        }
        self.wake(item)
    }

    private mutating func wake(_ item: Int) {
        guard !self.waiting[item].isEmpty else { return }
        let acts = self.waiting[item]
        self.waiting[item].removeAll(keepingCapacity: true)
        for act in acts { self.planIfReady(act) }
    }

    // MARK: Lessons

    /// Takes back all that was played from a place on.
    private mutating func rewind(to place: Int) {
        let taken = self.played[place...]
        for node in taken.reversed() {
            self.isDone[Int(node)] = false
            if !self.isSpare(node) { self.undone += 1 }
            for edge in self.graph.edges(from: Int(node)) {
                self.steps += 1
                self.left[Int(self.graph.edges[edge].target)] += 1
            }
            for act in self.pupils[node] ?? [] { self.left[Int(act)] += 1 }
            for row in self.touches(of: node) {
                self.want(self.touches[Int(row)], 1)
            }
        }
        self.played.removeSubrange(place...)
        for node in taken {
            for row in self.touches(of: node) { self.restore(Int(self.touches[Int(row)].item)) }
        }
        for node in taken { self.planIfReady(node) }
        for index in self.lessons.indices {
            self.lessons[index].place = min(self.lessons[index].place, place)
        }
    }

    private mutating func restore(_ item: Int) {
        while let change = self.changes[item].last, change.place >= self.played.count {
            self.states[item] = change.before
            self.changes[item].removeLast()
        }
        self.wake(item)
    }

    /// Finds an act that waits for what another took away, and lets that one wait for it.
    private mutating func learn(_ helpsSpares: Bool) -> Bool {
        for isSpare in helpsSpares ? [false, true] : [false] {
            for item in self.waiting.indices {
                for act in self.waiting[item]
                where self.isReady(act) && self.isSpare(act) == isSpare {
                    if self.learn(from: act) { return true }
                }
            }
        }
        return false
    }

    private mutating func learn(from act: UInt32) -> Bool {
        self.steps += 1
        guard let touch = self.unmet(act),
            let change = self.changes[Int(touch.item)].last(where: {
                self.meets($0.before, touch)
            })
        else { return false }
        let lesson = Lesson(act: act, spoiler: self.played[change.place])
        guard !self.tried[self.lessons.count].contains(lesson) else { return false }
        self.tried[self.lessons.count].append(lesson)
        self.tried.append([])
        self.rewind(to: change.place)
        self.lessons.append((lesson, change.place))
        self.pupils[act, default: []].append(lesson.spoiler)
        self.left[Int(lesson.spoiler)] += 1
        return true
    }

    /// Drops the last lesson: with it nothing else is left to try.
    private mutating func unlearn() -> Bool {
        guard let (lesson, place) = self.lessons.popLast() else { return false }
        self.tried.removeLast()
        self.rewind(to: place)
        self.pupils[lesson.act]?.removeAll { $0 == lesson.spoiler }
        self.release(lesson.spoiler)
        return true
    }
}

/// Acts that may be played, the likeliest first: a binary heap.
private struct AgendaOfActs {
    private var entries: [UInt64] = []

    mutating func add(_ act: UInt32, at position: UInt32) {
        var index = self.entries.count
        let entry = UInt64(position) << 32 | UInt64(act)
        self.entries.append(entry)
        while index > 0, self.entries[(index - 1) / 2] > entry {
            self.entries[index] = self.entries[(index - 1) / 2]
            index = (index - 1) / 2
        }
        self.entries[index] = entry
    }

    mutating func next() -> UInt32? {
        guard let first = self.entries.first, let last = self.entries.popLast() else { return nil }
        var index = 0
        while index * 2 + 1 < self.entries.count {
            var child = index * 2 + 1
            if child + 1 < self.entries.count, self.entries[child + 1] < self.entries[child] {
                child += 1
            }
            guard self.entries[child] < last else { break }
            self.entries[index] = self.entries[child]
            index = child
        }
        if !self.entries.isEmpty { self.entries[index] = last }
        return UInt32(truncatingIfNeeded: first)
    }
}
