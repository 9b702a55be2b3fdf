import HTTP
public import JSON

extension GatewayAPI {
    public static let authStatus = Route<AuthRequest, AuthStatus>(
        .post,
        "/_atoll/door",
        "Rereads the access keys and reports errors."
    )
    public static let explain = Route<AuthRequest, AuthorizationExplanation>(
        .post,
        "/_atoll/door",
        "Explains a policy decision."
    )

    public struct AuthRequest: ControlAPIMessage {
        /// `explain` selects the route of that name.
        @OmitIfNil public var ask: String?
        /// The principal of a simulated request; nil explains the latest denial.
        @OmitIfNil public var `as`: String?
        @OmitIfNil public var operation: String?
        @OmitIfNil public var region: String?
        @OmitIfNil public var request: JSONValue?
        public init() {}
    }

    public struct AuthStatus: ControlAPIMessage {
        public var keysFault: String?
        public var trail: AuditTrailStatus?
        public init() {}

        public struct AuditTrailStatus: ControlAPIMessage {
            public var lost = 0
            public var strangersLeftOut = 0
            public var failure: String?
            public init() {}
        }
    }

    public struct AuthorizationExplanation: ControlAPIMessage {
        public var principal = ""
        public var operation = ""
        public var region = ""
        public var allowed = false
        public var refusal: String?
        public var needs: [PermissionDecision] = []
        /// The tables that an unsent request needs and that do not exist; then `allowed` is false.
        @OmitIfNil public var missingTables: [String]?
        public init() {}

        /// The decision on one action and resource.
        public struct PermissionDecision: ControlAPIMessage {
            public var action = ""
            public var resource = ""
            public var allowed = false
            /// The values of each condition key, in the order in which they are shown.
            public var keys: JSONValue = [:]
            @AbsentOrNullable public var decidedBy: Statement??
            /// The type of policy that lacks an Allow.
            @OmitIfNil public var nothingAllowsIn: String?
            @OmitIfNil public var overBudget: Bool?
            public var statements: [Statement] = []
            public init() {}
        }

        /// `effect`, `applies` and `reason` are nil in `decidedBy`.
        public struct Statement: ControlAPIMessage {
            public var type = ""
            public var policy = ""
            public var statement = 0
            public var sid: String?
            @OmitIfNil public var effect: String?
            @OmitIfNil public var applies: Bool?
            @OmitIfNil public var reason: String?
            public init() {}
        }
    }
}
