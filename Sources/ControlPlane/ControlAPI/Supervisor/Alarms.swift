import HTTP
public import JSON

extension SupervisorAPI {
    public static let alarms = Route<NoParameters, AlarmList>(
        .get,
        "/v1/alarms",
        "Lists the CloudWatch alarms of all regions, and the routes of their notifications."
    )
    public static let routeAlarms = Route<AlarmRouteRequest, AlarmRouteList>(
        .post,
        "/v1/alarms/route",
        "Sets or removes the address that receives the notifications of an alarm action."
    )
}

public struct AlarmList: ControlAPIMessage {
    /// Seconds since 1970.
    public var now = 0.0
    /// `DescribeAlarms` documents, plus `Region`, `Latest`, `WithoutData` and `Unrouted`.
    ///
    /// An alarm on a metric that is never published has the reason in `NeverHasData`.
    public var alarms: [JSONValue] = []
    public var routes: [String: String] = [:]
    public init() {}

    /// A sentence for each of the first alarms that can never get data; the names are not escaped.
    public var missingDataWarnings: [String] {
        let all = self.alarms.compactMap { alarm in
            alarm["NeverHasData"]?.string.map {
                "The alarm \(alarm["AlarmName"]?.string ?? "") in \(alarm["Region"]?.string ?? "") "
                    + "can never get data: \($0)" + ($0.hasSuffix("?") ? "" : ".")
            }
        }
        return Array(all.prefix(10))
    }
}

public struct AlarmRouteRequest: ControlAPIMessage {
    /// An ARN, its last part, or `*` for all other actions.
    public var action = ""
    /// Nil removes the route.
    @OmitIfNil public var address: String?
    public init() {}
}

public struct AlarmRouteList: ControlAPIMessage {
    /// The address of each action.
    public var routes: [String: String] = [:]
    public init() {}
}
