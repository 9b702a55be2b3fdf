import HTTP
public import JSON

extension SupervisorAPI {
    public static let timelineSize = Route<NoParameters, TimelineSizeInBytes>(
        .get,
        "/v1/film/size",
        "Reports the memory that the timeline, conflicts and metrics take."
    )
    public static let createSample = Route<NoParameters, DemoItemState>(
        .post,
        "/v1/sample",
        "Creates the sample table in a cluster without tables."
    )
    public static let writeSample = Route<DemoItemWriteRequest, DemoItemWriteResult>(
        .put,
        "/v1/sample",
        "Writes the sample item in one region."
    )
    public static let showExperiment = Route<ExperimentProgress, Acknowledgment>(
        .put,
        "/v1/experiment",
        "Shows the progress of an experiment on the dashboard."
    )

    public struct TimelineSizeInBytes: ControlAPIMessage {
        public var bytes = 0
        public var conflictBytes = 0
        public var metricBytes: Int?
        public init() {}
    }

    public struct DemoItemState: ControlAPIMessage {
        public var table = ""
        /// `absent`, `making`, `there` or `unneeded`.
        public var state = ""
        public var regions: [Region] = []
        public init() {}

        public struct Region: ControlAPIMessage {
            public var value: String?
            public var isKnown = false
            public init() {}
        }
    }

    public struct DemoItemWriteRequest: ControlAPIMessage {
        public var region = ""
        public var value = ""
        public init() {}
    }

    public struct DemoItemWriteResult: ControlAPIMessage {
        public var status = 200
        public var tookUs: UInt64 = 0
        public init() {}
    }

    public struct ExperimentProgress: ControlAPIMessage {
        public var title = ""
        /// The final states are `held`, `broken` and `undecided`.
        public var state = ""
        /// On the machine's monotonic clock.
        public var faultAtNs: UInt64?
        public var isServed: Bool?
        public var unserved: [String] = []
        public var waiting: UInt64?
        public var expectations: [Expectation] = []
        /// The command that replays the run, which also identifies it.
        public var again = ""
        @OmitIfNil public var goodput: Goodput?
        public init() {}

        /// Rates per second since the run's first request, one for each `step` seconds.
        public struct Goodput: ControlAPIMessage {
            /// What is offered and served, such as `journeys`.
            public var unit = ""
            public var step = 0.0
            public var offered: [Double] = []
            public var attempts: [Double] = []
            public var served: [Double] = []
            public init() {}
        }

        public struct Expectation: ControlAPIMessage {
            public var text = ""
            public var limit = ""
            public var measured: String?
            public var previous: String?
            public var result = ""
            public init() {}
        }
    }
}
