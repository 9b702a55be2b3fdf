public import DNSFailover

extension RunReport {
    /// The history of one service's copy in one region.
    public struct ServiceCopy: ReportPart {
        public enum State: String, ReportEnum {
            /// The process exists, but has not passed its health check yet.
            case starting
            case running
            /// A fault froze or killed the copy.
            case frozen, killed
            /// The copy ended by itself.
            case exited
        }

        public struct StateChange: ReportPart {
            public var at = 0.0
            public var state = State.starting

            public init() {}
        }

        public struct Exit: ReportPart {
            public var at = 0.0
            public var text = "", lastOutput = ""

            public init() {}
        }

        public var name = "", service = "", region = ""
        public var states: [StateChange] = []
        public var exits: [Exit] = []
        public var exitCount = 0
        public var mayExit = false
        public var restarts = 0
        public var log = "", lastOutput = ""

        public init() {}
    }

    public struct Router: ReportPart {
        /// The calls that the router sent to one region, in total and in the timeline's steps.
        public struct RegionCalls: ReportPart {
            public var region = ""
            public var calls = 0
            public var timeline: [Int] = []

            public init() {}
        }

        public struct Event: ReportPart {
            public var at = 0.0
            public var kind = RouteEvent.Kind.healthy
            public var region = ""

            public init() {}
        }

        public struct Route: ReportPart {
            public var route = ""
            public var isProbe = false
            public var calls = 0, failed = 0
            public var rto = Cell(), availability = Cell(), p50 = Cell(), p99 = Cell()

            public init() {}
        }

        /// The calls from the customers of one location to one region.
        public struct Flow: ReportPart {
            public var location = "", region = ""
            public var calls = 0, failed = 0
            /// The calls that an open connection kept in the region after DNS had changed.
            public var stuck = 0

            public init() {}
        }

        public struct OperatorAction: ReportPart {
            public var at = 0.0
            public var region = ""
            public var isFailback = false
            public var problem: String?

            public init() {}
        }

        public var service: String?
        public var customers: [Flow]?
        public var operatorActions: [OperatorAction]?
        public var regions: [RegionCalls] = []
        public var events: [Event] = []
        public var routes: [Route] = []
        /// The time from which the log of calls was full.
        public var fullSince: Seconds?

        public init() {}
    }

    public struct Probe: ReportPart {
        public struct Failure: ReportPart {
            public var cause = ""
            public var count = 0

            public init() {}
        }

        public var target = ""
        public var rate = 0
        public var timeout = 0.0
        public var calls = 0
        public var failures: [Failure] = []

        public init() {}
    }

    /// The result of the `verify` command.
    public struct Audit: ReportPart {
        public var command = ""
        public var result = RunVerdict.inconclusive
        public var text = "", lastOutput = ""
        public var log: String?

        public init() {}
    }
}
