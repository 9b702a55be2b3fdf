import HTTP
import JSON

extension GatewayAPI {
    public static let setBarriers = Route<RequestBreakpointSet, RequestBreakpointStatus>(
        .post,
        "/_atoll/barriers",
        "Replaces the barriers at which item requests wait, and reports how many have arrived."
    )

    /// The barriers of one experiment run; an empty list releases all requests and stops counting.
    ///
    /// The gateway removes barriers that their owner has not sent again for 30 seconds.
    public struct RequestBreakpointSet: ControlAPIMessage {
        public var owner = ""
        /// Counts requests from zero; otherwise the gateway must still have the owner's barriers.
        @ZeroIfAbsent public var starts = false
        public var barriers: [RequestBreakpoint] = []
        public init() {}
    }

    /// Holds one item request until the barrier is removed.
    public struct RequestBreakpoint: ControlAPIMessage, Equatable {
        /// The request's position among the item requests of all regions, counted from 1.
        public var request: UInt64 = 0
        /// Whether all later item requests wait too.
        @ZeroIfAbsent public var holdsLater = false
        public init() {}
    }

    public struct RequestBreakpointStatus: ControlAPIMessage {
        /// The item requests that have arrived, including those that wait.
        public var requests: UInt64 = 0
        /// The region that most of them are for; nil before the first.
        public var busiest: String?
        public init() {}
    }
}
