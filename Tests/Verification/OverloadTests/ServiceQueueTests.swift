import Overload
import Primitives
import Testing

struct ServiceQueueTests {
    @Test func callsWaitForThoseBeforeThem() {
        var queue = ServiceQueue(.init(capacity: 1_000))
        let waits = (0..<3).map { _ in queue.admit(weight: 100, at: .seconds(5)) }
        #expect(waits == [0, .milliseconds(100), .milliseconds(200)])
        // A health check takes only its own millisecond.
        #expect(queue.admit(weight: 1, at: .seconds(5)) == .milliseconds(300))
        #expect(queue.admit(weight: 100, at: .seconds(5)) == .milliseconds(301))
        #expect(queue.admit(weight: 100, at: .seconds(6)) == 0)
    }

    @Test func aShedCallTakesNoTurn() {
        var queue = ServiceQueue(.init(capacity: 10, shedAfter: .milliseconds(150)))
        let waits = (0..<4).map { _ in queue.admit(weight: 1, at: 0) }
        #expect(waits == [0, .milliseconds(100), nil, nil])
        #expect(queue.admit(weight: 1, at: 0, mayShed: false) == .milliseconds(200))
        queue.clear()
        #expect(queue.admit(weight: 1, at: 0) == 0)
    }

    @Test func theStepsOfOneCustomerDoNotWaitForEachOther() {
        var queue = ServiceQueue(.init(capacity: 3_000), burst: 200)
        let waits = (0..<4).map { _ in queue.admit(weight: 100, at: .seconds(1)) ?? .max }
        #expect(waits[..<3].allSatisfy { $0 == 0 } && waits[3] > .milliseconds(33))
    }

    @Test func aBudgetEarnsRetriesBySuccesses() {
        var budget = RetryBudget(share: 0.25, rate: 2)
        #expect((0..<3).map { _ in budget.spendRetry() } == [true, true, false])
        for _ in 0..<4 { budget.recordSuccess() }
        #expect((0..<2).map { _ in budget.spendRetry() } == [true, false])
    }

    @Test(arguments: 1...50) func theSearchFindsALimitWithinFivePercent(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let limit = 20 + Int(random.next(below: 9_000))
        // The estimate is right, wrong or missing.
        let utilization = [1_200 / Double(limit), 0.3, nil][Int(seed % 3)]
        var search = HeadroomSearch(production: 1_200, rates: 10...10_000)
        var runs = 0
        while runs < 30, case let rates = search.nextRates, !rates.isEmpty {
            for rate in rates {
                search.record(rate: rate, hasPassed: rate <= limit, utilization: utilization)
            }
            runs += rates.count
        }
        let found = search.limit ?? 0
        #expect(found <= limit && Double(found) * 1.05 >= Double(limit), "\(found) for \(limit)")
        #expect(runs <= (seed.isMultiple(of: 3) ? 3 : 16))
    }
}
