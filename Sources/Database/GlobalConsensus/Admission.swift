import Primitives
import Raft

/// What the leader of one term lets into the log.
struct Admission {
    private struct Claim {
        var region: RegionID
        var index: LogIndex
    }

    /// The last submission that each region was heard to make.
    private var numbers: [RegionID: Submission.Number] = [:]
    /// The last write of each item that is not committed.
    private var claims: [[UInt8]: Claim] = [:]
    /// The same in the order of the log.
    private var claimed: [(key: [UInt8], index: LogIndex)] = []

    /// False for one that a later one has overtaken: its region may have submitted it again.
    mutating func isNext(_ submission: Submission) -> Bool {
        if let last = self.numbers[submission.origin], submission.number <= last { return false }
        self.numbers[submission.origin] = submission.number
        return true
    }

    /// Whether another region is writing one of its items, and has not been answered yet.
    func conflicts(_ submission: Submission, commit: LogIndex) -> Bool {
        submission.content.keys.contains { key in
            self.claims[key].map { $0.region != submission.origin && $0.index > commit } == true
        }
    }

    mutating func admitted(_ submission: Submission, at index: LogIndex) {
        for key in submission.content.keys {
            self.claims[key] = Claim(region: submission.origin, index: index)
            self.claimed.append((key, index))
        }
    }

    mutating func committed(through commit: LogIndex) {
        let count = self.claimed.prefix { $0.index <= commit }.count
        for (key, index) in self.claimed.prefix(count) where self.claims[key]?.index == index {
            self.claims[key] = nil
        }
        self.claimed.removeFirst(count)
    }
}
