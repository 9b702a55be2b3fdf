public import Primitives

/// Tellers of one region who move money between the accounts of two tables, each transfer a
/// transaction, while clients ask of the other table.
public struct BankPlan: Equatable, Sendable {
    /// What tellers do is drawn of this alone.
    public var seed: UInt64
    /// The rank of the region that has the tables.
    public var region: Int
    /// Places for accounts in each table; about half of them are open.
    public var places: Int
    public var tellers: Int
    /// Between two things that one teller does, on average.
    public var pause: Nanoseconds
}

extension Swarm {
    /// In one seed of three; not where raw wall clocks lose newer writes, money with them.
    mutating func bank(_ requests: Requests, _ plan: ClusterPlan) -> BankPlan? {
        let isDrawn = self.random.chance(1, outOf: 3)
        let bank = BankPlan(
            seed: self.random.next(),
            region: self.region(plan),
            places: Int(self.spread(4, 40)),
            tellers: Int(self.spread(1, 16)),
            pause: self.spread(5_000_000, 500_000_000)
        )
        guard plan.isHybrid else { return nil }
        switch requests {
        case .single, .wide, .statements: return nil
        case .swarm: return isDrawn ? bank : nil
        case .transactions: return bank
        }
    }

    /// Of the clients of the first table, in one seed of three.
    mutating func transactPercent(_ requests: Requests) -> UInt64 {
        let isDrawn = self.random.chance(1, outOf: 3)
        let percent: UInt64 = self.one(of: [5, 20, 60])
        switch requests {
        case .single, .wide: return 0
        case .swarm: return isDrawn ? percent : 0
        case .transactions, .statements: return percent
        }
    }
}

/// What a teller does next.
enum TellerStep {
    /// The places are numbers over both tables.
    case transfer(from: Int, to: Int, amount: Int)
    /// Closes an account and opens another with what was on it.
    case move(from: Int, to: Int)
    /// Reads every account at once.
    case audit
    /// A single write, without a transaction.
    case greet(Int)
    /// Leaves the key of the vault in one of the tables.
    case putDown
    case pickUp(inFirst: Bool)
}

/// Draws the steps of one teller; each takes the same number of draws.
struct TellerSource {
    private var random: SplitMix64
    private let plan: BankPlan

    init(_ plan: BankPlan, number: Int) {
        self.random = SplitMix64(seed: plan.seed &+ UInt64(number) &* 0x9E37_79B9_7F4A_7C15)
        self.plan = plan
    }

    mutating func pause() -> Nanoseconds { 1 + self.random.below(2 * self.plan.pause) }

    mutating func number(below bound: Int) -> Int { self.random.number(below: bound) }

    mutating func step() -> TellerStep {
        let all = 2 * self.plan.places
        let kind = self.random.below(14)
        let from = self.number(below: all)
        let to = (from + 1 + self.number(below: all - 1)) % all
        let amount = 1 + self.number(below: 40)
        switch kind {
        case 0...4: return .transfer(from: from, to: to, amount: amount)
        case 5: return .move(from: from, to: to)
        case 6, 7: return .greet(from)
        case 8, 9: return .putDown
        case 10, 11: return .pickUp(inFirst: from % 2 == 0)
        default: return .audit
        }
    }
}
