import Foundation
import Testing

extension Trait where Self == ConditionTrait {
    /// A debug build simulates over ten times slower, so it runs these suites only on request.
    static var simulatesClusters: Self {
        #if DEBUG
            let isWanted =
                ProcessInfo.processInfo.environment["ATOLL_TEST_TARGETS"] != nil
                || CommandLine.arguments.contains { $0.hasPrefix("--filter") }
        #else
            let isWanted = true
        #endif
        return .enabled(if: isWanted, "slow: use --filter, or 'scripts/test swift'")
    }
}
