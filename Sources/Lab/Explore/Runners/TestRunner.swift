import CommandKit
import EventLoop
import ExploreAnalysis
import JSON
import Topology

/// Lists the user's tests, and runs them one at a time.
@MainLoop protocol TestRunner: AnyObject {
    var process: TestProcess { get }
    /// Whether it can take an order without another start.
    var isReady: Bool { get }
    /// Shortens the timeout of tests, but not that of listing them.
    var testTimeLimit: UInt64 { get set }

    /// Starts the command; the next event is `collected`, unless the command cannot list its tests.
    func start(_ environment: ClientEnvironment) throws(ClusterError)
    func sendCommand(_ order: TestRunnerCommand) throws(ClusterError)
    func nextEvent(timeout: UInt64) async -> TestRunnerEvent
    func stop() async
}

enum TestRunnerEvent: Sendable {
    case collected(TestList)
    /// The test waits before its first request of the program, and can be forked.
    case paused
    case finished(RunnerMessage)
    case exited(status: Int32)
    case timedOut
}

struct TestList: Sendable {
    static let pytest = "pytest"

    /// The name of the runner, such as `jest`.
    var runner: String
    var tests: [String]
    /// The tests of each file that the runner can also run as one unit.
    var files: [String: [String]] = [:]
    /// The tests that use the `atoll` fixture.
    var unsupported: [String] = []
    /// The number of files that the runner could not load.
    var brokenFiles = 0
    /// Whether the command has read and written items before this list, as tests do.
    var followsOtherTests = false
}

/// The next command for a runner; an empty one resumes a paused test, or else ends the runner.
struct TestRunnerCommand: Codable, Sendable {
    var test: String?
    /// Pauses the test at the first request from code of this level, if forking is safe there.
    var pausesAtLevel: Int?
    /// Keeps session fixtures for the next test, unless they use DynamoDB.
    var keepsSession = false
    /// Runs the rest of the paused test in a copy of the process.
    var forks = false
}

/// An adapter's message, as `Sources/Lab/Explore/README.md` describes it.
///
/// Only the pytest plugin pauses and forks.
struct RunnerMessage: Codable, Sendable {
    /// Nil for a plugin that takes a list of tests in place of an order.
    var `protocol`: Int?
    var runner: String?
    var brokenFiles: Int?
    var isPaused: Bool?
    var calls: [ApplicationCallResult]?
    var log: String?
    var rerun: [String]?
    var tests: [String]?
    var files: [String: [String]]?
    var unsupported: [String]?
    var phase: TestPhase?
    var failure: RecordedTestRun.Failure?
    var isSkipped: Bool?
}
