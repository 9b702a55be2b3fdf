public import Primitives
public import RunReports

/// One run of a set.
public struct RunRequest: Equatable, Sendable {
    /// The name of the run's folder, which is unique in its set and safe as a file name.
    public var key: String
    /// The options that this run adds to those of its set.
    public var arguments: [String]
    /// ``arguments`` with a placeholder for each withheld value.
    var shownArguments: [String]
    /// The time after which the run counts as hung; nil for the timeout of its set.
    public var timeout: Nanoseconds?
    /// Whether the run yields the processors to the others, because its clock waits for it.
    var isBackground = false

    public init(key: String, arguments: [String], timeout: Nanoseconds? = nil) {
        (self.key, self.arguments, self.timeout) = (key, arguments, timeout)
        self.shownArguments = arguments
    }
}

/// The result of a ``RunRequest``.
public struct RunResult: Sendable {
    public var key: String
    /// The absolute path of the run's folder.
    public var directory: String
    /// The run's report; nil if the run did not start, was interrupted, crashed or hung.
    public var report: RunReport?
    /// The reason that there is no report.
    public var problem: String?
    /// Sentences about how the result was obtained, such as a repetition on a busy machine.
    public var notes: [String] = []
    /// Whether other runs of the set used the same machine at the same time.
    var hadNeighbors = false

    public init(key: String, directory: String, report: RunReport? = nil, problem: String? = nil) {
        (self.key, self.directory, self.report, self.problem) = (key, directory, report, problem)
    }
}
