import DataModel
import DynamoAPI
import History
import NodeCore
import Primitives

/// Requests for several items at once: batches, and queries and scans that are read page by page.
public struct WidePlan: Equatable, Sendable {
    /// Of a hundred intentions so many are for several items.
    public var percent: UInt64 = 0
    /// Items of the largest batch.
    public var batchMax: UInt64 = 10
    /// Rows of the largest page that has a limit.
    public var limitMax: UInt64 = 8
    /// Records, tombstones included, with which a page ends.
    public var pageRecords: UInt64 = 32_768
    /// Of a hundred intentions so many are transactions; drawn before all others.
    public var transactPercent: UInt64 = 0

    public init() {}

    var isOn: Bool { self.percent > 0 }
}

/// A request for several items, as it was drawn.
enum WideOperation: Equatable {
    case write([BatchIntent])
    case read(keys: [Int], isConsistent: Bool)
    case walk(WalkPlan)
    case transact([TransactIntent])
    /// Reads all at once.
    case look([Int])
}

/// One action of a transaction.
struct TransactIntent: Equatable {
    enum Action { case put, delete, check }

    var key: Int
    var action: Action
    /// Rests on what the region's clients saw last of the key.
    var isGuarded: Bool
}

/// One write of a batch.
struct BatchIntent: Equatable {
    var key: Int
    var isDelete: Bool
}

/// A query or scan, and how it is read to its end.
struct WalkPlan: Equatable {
    struct Value: Equatable {
        var name: [UInt8]
        var value: AttributeValue
    }

    struct Bounds: Equatable {
        var name: [UInt8]
        var relation: RowRange.Relation
        var from: AttributeValue
        var to: AttributeValue?
    }

    // What is asked for.
    var index: TablePlan.Index?
    /// The key attributes that a query gives; nil: a scan.
    var prefix: [Value]?
    /// The bounds of the next one.
    var bounds: Bounds?
    /// Only items whose write's name contains it.
    var filter: String?

    // How.
    var isBackward = false
    var isConsistent = false
    /// The whole items, where an index has less.
    var wantsAll = false
    var limit: Int?
    var segment: ScanSegment?
    /// Where the next page begins.
    var after: Item?
}

/// Draws wide operations: each takes one draw, from which all of it follows.
struct WideSource {
    private let plan: WorkloadPlan
    private var random: SplitMix64
    private var transactions: SplitMix64

    init(_ plan: WorkloadPlan, seed: UInt64) {
        self.plan = plan
        self.random = SplitMix64(seed: seed ^ 0x3AD1_D0E5)
        self.transactions = SplitMix64(seed: seed ^ 0x7A4C_7104)
    }

    /// What is done in place of a single operation; nil: that is done.
    mutating func next(in region: Int) -> WideOperation? {
        self.transaction(in: region) ?? self.batchOrWalk(in: region)
    }

    private mutating func transaction(in region: Int) -> WideOperation? {
        guard self.plan.wide.transactPercent > 0 else { return nil }
        var dice = SplitMix64(seed: self.transactions.next())
        guard dice.chance(self.plan.wide.transactPercent, outOf: 100) else { return nil }
        let keys = self.keys(in: region, isWrite: true, &dice)
        guard !keys.isEmpty else { return nil }
        guard dice.chance(2, outOf: 3) else { return .look(keys) }
        return .transact(
            keys.map { key in
                let kind = dice.below(6)
                return TransactIntent(
                    key: key,
                    action: kind < 3 ? .put : kind < 4 ? .delete : .check,
                    isGuarded: kind > 3 || dice.chance(1, outOf: 3)
                )
            }
        )
    }

    private mutating func batchOrWalk(in region: Int) -> WideOperation? {
        guard self.plan.wide.isOn else { return nil }
        var dice = SplitMix64(seed: self.random.next())
        guard dice.chance(self.plan.wide.percent, outOf: 100) else { return nil }
        switch dice.below(8) {
        case 0, 1, 2:
            let keys = self.keys(in: region, isWrite: true, &dice)
            guard !keys.isEmpty else { return nil }
            return .write(keys.map { BatchIntent(key: $0, isDelete: dice.chance(1, outOf: 5)) })
        case 3, 4:
            let isConsistent = dice.chance(2, outOf: 3)
            let keys = self.keys(in: region, isWrite: isConsistent, &dice)
            return keys.isEmpty ? nil : .read(keys: keys, isConsistent: isConsistent)
        default:
            var walk = self.question(&dice)
            self.choose(&walk, &dice)
            return .walk(walk)
        }
    }

    /// One more draw, where there are any.
    mutating func unseed() -> UInt64 {
        (self.plan.wide.isOn ? self.random.next() : 0)
            ^ (self.plan.wide.transactPercent > 0 ? self.transactions.next() : 0)
    }

    /// Different keys; where keys have homes, those of the region.
    private func keys(in region: Int, isWrite: Bool, _ dice: inout SplitMix64) -> [Int] {
        let count = 1 + dice.below(self.plan.wide.batchMax)
        var keys: [Int] = []
        for _ in 0..<count {
            let key = dice.number(below: self.plan.keys)
            let home = self.plan.regions[key % self.plan.regions.count]
            let isThere = !self.plan.hasHomes || !isWrite || home == region
            guard isThere, !keys.contains(key), self.plan.onlyKeys?.contains(key) ?? true else {
                continue
            }
            keys.append(key)
        }
        return keys
    }

    // MARK: Walks

    /// Walks for when nothing is under way any more; each is to be taken in several ways.
    mutating func questions(_ count: Int) -> [WalkPlan] {
        (0..<count).map { _ in
            var dice = SplitMix64(seed: self.random.next())
            return self.question(&dice)
        }
    }

    mutating func variation(of walk: WalkPlan) -> WalkPlan {
        var dice = SplitMix64(seed: self.random.next())
        var walk = walk
        self.choose(&walk, &dice)
        return walk
    }

    private func question(_ dice: inout SplitMix64) -> WalkPlan {
        var walk = WalkPlan()
        let table = self.plan.table
        if !table.indexes.isEmpty, dice.chance(1, outOf: 2) {
            walk.index = dice.one(of: table.indexes)
        }
        if dice.chance(2, outOf: 3) { self.drawKeys(&walk, &dice) }
        if walk.index.map({ $0.projection == .all }) ?? true, dice.chance(1, outOf: 4) {
            walk.filter = "\(dice.below(10))"
        }
        return walk
    }

    private func drawKeys(_ walk: inout WalkPlan, _ dice: inout SplitMix64) {
        let keys = walk.keys(self.plan.table)
        var prefix = keys.partition.map { self.value($0, &dice) }
        for attribute in keys.sort {
            let value = self.value(attribute, &dice)
            switch dice.below(6) {
            case 0: prefix.append(value)
            case 1, 2:
                var relation = dice.one(of: RowRange.Relation.allCases)
                if relation == .begins, attribute.type != .string { relation = .atLeast }
                walk.bounds = .init(name: value.name, relation: relation, from: value.value)
                if relation == .between {
                    let other = self.value(attribute, &dice).value
                    let isOrdered = WalkPlan.isOrdered(value.value, other)
                    walk.bounds?.from = isOrdered ? value.value : other
                    walk.bounds?.to = isOrdered ? other : value.value
                }
            default: break
            }
            guard prefix.last == value else { break }
        }
        walk.prefix = prefix
    }

    private func value(_ attribute: KeyAttribute, _ dice: inout SplitMix64) -> WalkPlan.Value {
        let key = dice.number(below: self.plan.keys)
        let value: AttributeValue
        switch attribute.name {
        case TablePlan.Names.partition:
            value = .string(RequestForms.partition(of: key, self.plan.table))
        case TablePlan.Names.sort: value = .string(RequestForms.keyName(key))
        case TablePlan.Names.group: value = .string(Array("g\(key % 4)".utf8))
        default: value = .number(DecimalNumber(key % 10))
        }
        return WalkPlan.Value(name: attribute.name, value: value)
    }

    /// In which way the answer is read.
    private func choose(_ walk: inout WalkPlan, _ dice: inout SplitMix64) {
        let isGlobal = walk.index.map { !$0.kind.isLocal } ?? false
        walk.isConsistent = !isGlobal && dice.chance(2, outOf: 3)
        walk.wantsAll = walk.index?.kind.isLocal == true && dice.chance(1, outOf: 3)
        walk.limit = dice.chance(3, outOf: 4) ? 1 + Int(dice.below(self.plan.wide.limitMax)) : nil
        walk.isBackward = walk.prefix != nil && dice.chance(1, outOf: 2)
        let segments = Int(dice.below(6))
        if walk.prefix == nil, segments > 1 {
            walk.segment = ScanSegment(index: 0, total: segments)
        }
    }
}

extension WalkPlan {
    /// The key of what is read.
    func keys(_ table: TablePlan) -> IndexKeys {
        self.index?.definition.keys ?? IndexKeys(table.schema)
    }

    static func isOrdered(_ low: AttributeValue, _ high: AttributeValue) -> Bool {
        switch (low, high) {
        case (.number(let low), .number(let high)): (low.int ?? 0) <= (high.int ?? 0)
        case (.string(let low), .string(let high)): !high.lexicographicallyPrecedes(low)
        default: true
        }
    }
}
