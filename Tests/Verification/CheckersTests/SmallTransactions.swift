import History
import Primitives

/// A few transactions and single writes on a few items, and the truth about them: every order is
/// tried.
///
/// They really happened, one after another; then, mostly, something is told otherwise.
struct SmallTransactions: CustomStringConvertible {
    /// How much the answers tell.
    enum Telling: CaseIterable {
        /// Timestamps, and what was replaced; nothing is deleted.
        case all
        /// What was replaced, and no timestamps; nothing is deleted.
        case replaced
        /// Some of it; items are deleted, and answers are lost.
        case some
    }

    enum Seen: Equatable {
        case untold, nothing
        case version(Int)
    }

    struct Touch {
        var key: Int
        var seen = Seen.untold
        /// The version that it writes.
        var version: Int?
    }

    enum Outcome { case done, cancelled, lost }

    struct Act {
        var parts: [Touch] = []
        var isTransaction = true
        var outcome = Outcome.done
    }

    struct Version {
        var isDelete = false
        var timestamp: UInt64 = 0
        var isTimestampTold = true
    }

    private(set) var acts: [Act] = []
    private(set) var versions: [Version] = []
    /// Beginnings and ends in their order: act i begins at its first occurrence.
    private(set) var events: [Int] = []
    private let keys: Int

    init(_ telling: Telling, seed: UInt64) {
        var chance = SplitMix64(seed: seed)
        let count = 2 + chance.below(4)
        self.keys = 2 + chance.below(2)
        // Three moments for each: it begins, it happens, it ends.
        var moments: [(time: UInt64, act: Int)] = []
        for act in 0..<count {
            for _ in 0..<3 { moments.append((chance.next(), act)) }
        }
        moments.sort { $0.time < $1.time }
        self.acts = [Act](repeating: Act(), count: count)
        var states = [Seen](repeating: .nothing, count: self.keys)
        var passed = [Int](repeating: 0, count: count)
        for (_, act) in moments {
            passed[act] += 1
            if passed[act] == 2 {
                self.happen(act, telling, &states, &chance)
            } else {
                self.events.append(act)
            }
        }
        for _ in 0..<chance.below(3) { self.twist(telling, &chance) }
    }

    private mutating func happen(
        _ act: Int,
        _ telling: Telling,
        _ states: inout [Seen],
        _ chance: inout SplitMix64
    ) {
        let isLoose = telling == .some
        if chance.oneIn(8) { self.acts[act].outcome = .cancelled }
        if isLoose, chance.oneIn(6) { self.acts[act].outcome = .lost }
        self.acts[act].isTransaction = !chance.oneIn(3)
        let first = chance.below(self.keys)
        let count = self.acts[act].isTransaction ? 1 + chance.below(self.keys) : 1
        for offset in 0..<count {
            let key = (first + offset) % self.keys
            var part = Touch(key: key, seen: states[key])
            if !self.acts[act].isTransaction || chance.oneIn(2) {
                part.version = self.versions.count
                self.versions.append(
                    Version(
                        isDelete: isLoose && chance.oneIn(3),
                        timestamp: UInt64(self.versions.count + 1),
                        isTimestampTold: telling == .all || isLoose && !chance.oneIn(3)
                    )
                )
                if isLoose, chance.oneIn(4) { part.seen = .untold }
                if self.acts[act].outcome != .cancelled {
                    let isDelete = self.versions[self.versions.count - 1].isDelete
                    states[key] = isDelete ? .nothing : .version(self.versions.count - 1)
                }
            }
            if self.acts[act].outcome != .done { part.seen = .untold }
            self.acts[act].parts.append(part)
        }
    }

    /// Tells one thing otherwise.
    private mutating func twist(_ telling: Telling, _ chance: inout SplitMix64) {
        let act = chance.below(self.acts.count)
        let part = chance.below(self.acts[act].parts.count)
        let touch = self.acts[act].parts[part]
        let others = self.acts.flatMap(\.parts).filter { $0.key == touch.key }
            .compactMap(\.version).filter { $0 != touch.version }
        guard !others.isEmpty else { return }
        let other = others[chance.below(others.count)]
        if let own = touch.version, telling != .replaced, chance.oneIn(3) {
            let timestamp = self.versions[own].timestamp
            self.versions[own].timestamp = self.versions[other].timestamp
            self.versions[other].timestamp = timestamp
        } else if touch.seen != .untold {
            let isNothing = self.versions[other].isDelete || chance.oneIn(4)
            self.acts[act].parts[part].seen = isNothing ? .nothing : .version(other)
        }
    }

    // MARK: The truth

    /// Whether there is anything to judge.
    var hasTransaction: Bool { self.acts.contains { $0.isTransaction && self.hasHappened($0) } }

    private func isSeen(_ version: Int) -> Bool {
        self.acts.contains { act in act.parts.contains { $0.seen == .version(version) } }
    }

    private func hasHappened(_ act: Act) -> Bool {
        switch act.outcome {
        case .done: true
        case .cancelled: false
        case .lost: act.parts.contains { $0.version.map { self.isSeen($0) } ?? false }
        }
    }

    /// Whether an order explains what was seen, in which timestamps grow and real time is kept.
    func isSerializable() -> Bool {
        for act in self.acts where act.outcome == .cancelled {
            if act.parts.contains(where: { $0.version.map(self.isSeen) ?? false }) { return false }
        }
        var touched: Set<Int> = []
        for act in self.acts where act.isTransaction {
            // An unobserved write may have deleted something.
            let deletes = act.parts.contains {
                $0.version.map { self.versions[$0].isDelete } ?? false
            }
            guard self.hasHappened(act) || act.outcome == .lost && deletes else { continue }
            touched.formUnion(act.parts.map(\.key))
        }
        var begins = [Int](repeating: -1, count: self.acts.count)
        var ends = begins
        for (time, act) in self.events.enumerated() {
            if begins[act] < 0 { begins[act] = time } else { ends[act] = time }
        }
        var isNeeded: [Bool] = []
        var isLeft: [Bool] = []
        for (index, act) in self.acts.enumerated() {
            if act.outcome == .lost { ends[index] = .max }
            let isOutside = !act.isTransaction && !touched.contains(act.parts[0].key)
            isLeft.append(act.outcome != .cancelled && !isOutside && !self.isIdle(act))
            isNeeded.append(isLeft[index] && self.hasHappened(act) && !self.isVague(act))
            if isLeft[index], !isNeeded[index] { ends[index] = .max }
        }
        let states = [(seen: Seen, timestamp: UInt64)](repeating: (.nothing, 0), count: self.keys)
        return self.extends(states, isLeft, isNeeded, begins, ends)
    }

    /// A delete of its own that found nothing is as good as a read.
    private func isIdle(_ act: Act) -> Bool {
        guard !act.isTransaction, let version = act.parts[0].version else { return false }
        return self.versions[version].isDelete && act.parts[0].seen == .nothing
            && !self.versions[version].isTimestampTold
    }

    /// A standalone write without a reported result fits anywhere, so it constrains nothing.
    private func isVague(_ act: Act) -> Bool {
        guard !act.isTransaction, let version = act.parts[0].version else { return false }
        return act.parts[0].seen == .untold && !self.isTimestampTold(version, act)
            && !self.isSeen(version)
    }

    private func isTimestampTold(_ version: Int, _ act: Act) -> Bool {
        self.versions[version].isTimestampTold && act.outcome == .done
    }

    private func extends(
        _ states: [(seen: Seen, timestamp: UInt64)],
        _ isLeft: [Bool],
        _ isNeeded: [Bool],
        _ begins: [Int],
        _ ends: [Int]
    ) -> Bool {
        if !self.acts.indices.contains(where: { isLeft[$0] && isNeeded[$0] }) { return true }
        for act in self.acts.indices where isLeft[act] {
            // Nothing that is left may have ended before this began.
            let isFirst = self.acts.indices.allSatisfy { !isLeft[$0] || ends[$0] >= begins[act] }
            guard isFirst, let next = self.after(self.acts[act], states) else { continue }
            var rest = isLeft
            rest[act] = false
            if self.extends(next, rest, isNeeded, begins, ends) { return true }
        }
        return false
    }

    private func after(
        _ act: Act,
        _ states: [(seen: Seen, timestamp: UInt64)]
    ) -> [(seen: Seen, timestamp: UInt64)]? {
        var next = states
        for part in act.parts {
            let state = states[part.key]
            guard part.seen == .untold || part.seen == state.seen else { return nil }
            guard let version = part.version else { continue }
            let made = self.versions[version]
            next[part.key].seen = made.isDelete ? .nothing : .version(version)
            guard self.isTimestampTold(version, act) else { continue }
            // A delete of nothing that has a timestamp is a version, too.
            guard made.timestamp > state.timestamp else { return nil }
            next[part.key].timestamp = made.timestamp
        }
        return next
    }

    // MARK: As a history

    func tell(_ story: inout Story) {
        var ids = [UInt64?](repeating: nil, count: self.acts.count)
        for index in self.events {
            let act = self.acts[index]
            let parts = act.parts.map { self.part($0) }
            guard let id = ids[index] else {
                ids[index] = self.begin(&story, act, parts, client: UInt32(index))
                continue
            }
            switch act.outcome {
            case .done: story.commit(id, parts)
            case .cancelled: story.cancel(id, parts)
            case .lost: story.lose(id, parts)
            }
        }
    }

    private func begin(
        _ story: inout Story,
        _ act: Act,
        _ parts: [Part],
        client: UInt32
    ) -> UInt64 {
        guard !act.isTransaction else { return story.begin(parts, client: client) }
        return story.begin(parts[0].operation, parts[0].write, key: parts[0].key, client: client)
    }

    private func part(_ touch: Touch) -> Part {
        let key = ["x", "y", "z"][touch.key]
        let seen: String? =
            switch touch.seen {
            case .untold: "?"
            case .nothing: nil
            case .version(let version): "v\(version)"
            }
        guard let version = touch.version else { return .get(seen, key) }
        let made = self.versions[version]
        let timestamp = made.isTimestampTold ? made.timestamp : nil
        return made.isDelete
            ? .delete("v\(version)", key, over: seen, at: timestamp)
            : .put("v\(version)", key, over: seen, at: timestamp)
    }

    var description: String {
        var story = Story()
        self.tell(&story)
        return String(decoding: story.history.encoded(), as: UTF8.self)
    }
}
