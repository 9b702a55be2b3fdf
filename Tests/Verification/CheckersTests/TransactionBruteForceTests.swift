import Checkers
import History
import Testing

@Suite("Transactions, against every order of small histories") struct TransactionBruteForceTests {
    private struct Count {
        var good = 0
        var wrong = 0
        var unknown = 0
        var all: Int { self.good + self.wrong + self.unknown }
    }

    private static let seeds: Range<UInt64> = 0..<10_000

    /// What is judged is judged rightly; the seed is printed where it is not.
    private func compare(_ telling: SmallTransactions.Telling) -> (good: Count, wrong: Count) {
        var good = Count()
        var wrong = Count()
        for seed in Self.seeds {
            let small = SmallTransactions(telling, seed: seed)
            guard small.hasTransaction else { continue }
            var story = Story()
            small.tell(&story)
            let isGood = small.isSerializable()
            let verdict = story.verdict(.transactions)
            var count = Count()
            switch verdict {
            case .valid: count.good = 1
            case .invalid: count.wrong = 1
            case .unknown, nil: count.unknown = 1
            }
            if isGood ? count.wrong > 0 : count.good > 0 {
                Issue.record("seed \(seed): \(isGood ? "good" : "wrong"), \(verdict!): \(small)")
                return (good, wrong)
            }
            let sum = isGood ? good : wrong
            let next = Count(
                good: sum.good + count.good,
                wrong: sum.wrong + count.wrong,
                unknown: sum.unknown + count.unknown
            )
            if isGood { good = next } else { wrong = next }
        }
        print("\(telling): of \(good.all) good ones \(good.unknown) unknown, ", terminator: "")
        print("of \(wrong.all) wrong ones \(wrong.unknown)")
        return (good, wrong)
    }

    @Test("with stamps, or with what was replaced, every verdict is right and none is unknown")
    func told() {
        for telling in [SmallTransactions.Telling.all, .replaced] {
            let (good, wrong) = self.compare(telling)
            #expect(good.unknown == 0 && wrong.unknown == 0)
            #expect(good.all > Self.seeds.count / 8 && wrong.all > Self.seeds.count / 8)
        }
    }

    @Test("with partial version data, no verdict is wrong and unknown verdicts are bounded")
    func hardlyTold() {
        let (good, wrong) = self.compare(.some)
        #expect(good.unknown < good.all / 10 && wrong.unknown < wrong.all / 2)
    }
}
