import AutoScalingService
import Primitives

/// What became of a day, and its figures.
struct DayOutcome {
    /// Units.
    struct Second {
        var demand: Int
        var served: Int
        var provisioned: Int
    }

    /// A time in which the load was above the capacity.
    struct Shortage {
        var seconds: Range<Int>
        /// When what was saved had been used up.
        var refusedFrom: Int?
        /// When the first increase was in force.
        var raisedAt: Int?
        var refused = 0

        var reaction: Int { (self.raisedAt ?? self.seconds.upperBound) - self.seconds.lowerBound }
    }

    var seconds: [Second] = []
    /// In the order in which they ended.
    var activities: [Activity] = []

    var shortages: [Shortage] {
        var all: [Shortage] = []
        for (time, second) in self.seconds.enumerated() {
            let isGoingOn = all.last?.seconds.upperBound == time
            if isGoingOn, second.provisioned > self.seconds[time - 1].provisioned {
                all[all.count - 1].raisedAt = all[all.count - 1].raisedAt ?? time
            }
            guard second.demand > second.provisioned else { continue }
            var shortage = isGoingOn ? all.removeLast() : Shortage(seconds: time..<time)
            shortage.seconds = shortage.seconds.lowerBound..<time + 1
            shortage.refused += second.demand - second.served
            if shortage.refused > 0 { shortage.refusedFrom = shortage.refusedFrom ?? time }
            all.append(shortage)
        }
        return all
    }

    func sum(_ units: (Second) -> Int) -> Int { self.seconds.reduce(0) { $0 + units($1) } }

    var figures: [DayFigure: UInt64] {
        let (asked, shortages) = (self.sum(\.demand), self.shortages)
        let refused = asked - self.sum(\.served)
        let figures: [DayFigure: Int] = [
            // Rounded up: one refused unit is more than none.
            .refused: asked == 0 ? 0 : (refused * 1_000_000 + asked - 1) / asked,
            .throttled: self.seconds.count { $0.served < $0.demand },
            .reaction: shortages.map(\.reaction).max() ?? 0,
            .shortage: shortages.map(\.seconds.count).max() ?? 0,
            .unitHours: self.sum(\.provisioned) / 3_600,
            .failed: self.activities.count { $0.status == .failed },
        ]
        return figures.mapValues { UInt64($0) }
    }

    /// The second of the day of a time.
    static func second(_ time: WallTime) -> Int {
        Int(time.nanoseconds / 1_000_000_000 - DayRun.start)
    }
}
