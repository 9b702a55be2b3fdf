public import Primitives

/// The settings of the bank workload, which runs transactional transfers beside the main load.
public struct BankWorkloadPlan: Equatable, Sendable {
    /// The seed for all of the tellers' choices.
    public var seed: UInt64
    /// The rank of the region that has the tables.
    public var region: Int
    /// The number of account slots in each table, about half of which are open.
    public var slots: Int
    public var tellers: Int
    /// The mean interval between one teller's steps.
    public var pause: Nanoseconds
}

extension ScenarioGenerator {
    /// Generates a bank for one seed in three, except with raw wall clocks, which can lose money.
    mutating func generateBankPlan(requests: RequestKinds, cluster plan: ClusterPlan)
        -> BankWorkloadPlan?
    {
        let isDrawn = self.random.randomBool(1, outOf: 3)
        let bank = BankWorkloadPlan(
            seed: self.random.next(),
            region: self.randomRegion(in: plan),
            slots: Int(self.randomLogUniformDuration(4, 40)),
            tellers: Int(self.randomLogUniformDuration(1, 16)),
            pause: self.randomLogUniformDuration(5_000_000, 500_000_000)
        )
        guard plan.usesHybridClocks else { return nil }
        switch requests {
        case .single, .wide, .statements: return nil
        case .swarm: return isDrawn ? bank : nil
        case .transactions: return bank
        }
    }

    /// Returns the percentage of client transactions, which is nonzero for one seed in three.
    mutating func randomTransactionPercent(_ requests: RequestKinds) -> UInt64 {
        let isDrawn = self.random.randomBool(1, outOf: 3)
        let percent: UInt64 = self.randomElement(of: [5, 20, 60])
        switch requests {
        case .single, .wide: return 0
        case .swarm: return isDrawn ? percent : 0
        case .transactions, .statements: return percent
        }
    }
}

/// A teller's next action.
enum BankClientAction {
    /// Transfers money between slots, which are numbered across both tables.
    case transfer(from: Int, to: Int, amount: Int)
    /// Closes an account and opens another with what was on it.
    case move(from: Int, to: Int)
    /// Reads every account at once.
    case audit
    /// A single write, without a transaction.
    case increment(Int)
    /// Puts the lock item into one of the tables.
    case acquireLock
    case releaseLock(inFirst: Bool)
}

/// Draws the steps of one teller; each takes the same number of draws.
struct BankActionGenerator {
    private var random: SplitMix64
    private let plan: BankWorkloadPlan

    init(_ plan: BankWorkloadPlan, number: Int) {
        self.random = SplitMix64(seed: plan.seed &+ UInt64(number) &* 0x9E37_79B9_7F4A_7C15)
        self.plan = plan
    }

    mutating func nextInterval() -> Nanoseconds { 1 + self.random.next(below: 2 * self.plan.pause) }

    mutating func randomNumber(below bound: Int) -> Int { self.random.nextInt(below: bound) }

    mutating func nextStep() -> BankClientAction {
        let all = 2 * self.plan.slots
        let kind = self.random.next(below: 14)
        let from = self.randomNumber(below: all)
        let to = (from + 1 + self.randomNumber(below: all - 1)) % all
        let amount = 1 + self.randomNumber(below: 40)
        switch kind {
        case 0...4: return .transfer(from: from, to: to, amount: amount)
        case 5: return .move(from: from, to: to)
        case 6, 7: return .increment(from)
        case 8, 9: return .acquireLock
        case 10, 11: return .releaseLock(inFirst: from % 2 == 0)
        default: return .audit
        }
    }
}
