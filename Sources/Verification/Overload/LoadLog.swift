public import Primitives

/// The work that customers offered during a run, and what became of their calls.
public struct LoadLog: Sendable {
    /// The copy of a service in one region, or the region itself for generated load.
    public struct Server: Sendable {
        public var service: String?
        public var region: String
        /// Nil if Atoll has no queue in front of it.
        public var limits: ServiceQueue.Limits?

        public init(service: String?, region: String, limits: ServiceQueue.Limits?) {
            (self.service, self.region, self.limits) = (service, region, limits)
        }
    }

    /// One journey, one call of a probe or a program, or one generated request.
    public struct Work: Sendable {
        public enum Outcome: Equatable, Sendable {
            case open, served
            /// The customer gave up on a step that had begun at this time.
            case failed(at: Nanoseconds)
        }

        public var start: Nanoseconds
        public var outcome = Outcome.open

        public init(start: Nanoseconds) { self.start = start }
    }

    /// One attempt at a step of some work.
    public struct Call: Sendable {
        public enum Outcome: Sendable {
            case open, served, failed
            /// The queue rejected the call.
            case shed
            /// The customer left before the response.
            case abandoned
        }

        public var start: Nanoseconds
        /// Indexes of ``LoadLog/works`` and ``LoadLog/servers``.
        public var work, server: Int
        public var isRetry = false
        public var outcome = Outcome.open
        /// The wait in Atoll's queue; nil if the call never joined one.
        public var wait: Nanoseconds?
        /// The time at which the server ended the call, even after its customer had left.
        ///
        /// It is `.max` while the server still has an abandoned call, and nil if it is unknown.
        public var end: Nanoseconds?
        /// Whether the server did the work of an abandoned call, and reported success.
        public var isAnsweredLate = false

        public init(start: Nanoseconds, work: Int, server: Int) {
            (self.start, self.work, self.server) = (start, work, server)
        }
    }

    public var servers: [Server]
    /// Both lists are in the order of their starts.
    public var works: [Work] = []
    public var calls: [Call] = []
    /// Nil for a program, whose rate is unknown.
    public var schedule: ArrivalSchedule?
    /// The number of production's calls that each call stands for.
    public var weight = 1.0
    /// The time that customers need to return to a region after its heal.
    public var failbackTime: Nanoseconds = 0
    /// The time after which customers may stop retrying by themselves.
    public var retryExhaustionTime: Nanoseconds = 0

    public init(servers: [Server]) { self.servers = servers }
}

/// A fault or a surge.
public struct Disturbance: Sendable {
    public var start: Nanoseconds
    /// Nil while it lasts.
    public var end: Nanoseconds?
    /// The regions that a fault touches; none for a surge.
    public var regions: [String]

    public init(start: Nanoseconds, end: Nanoseconds?, regions: [String] = []) {
        (self.start, self.end, self.regions) = (start, end, regions)
    }
}
