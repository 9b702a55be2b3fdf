import DynamoAPI
import JSON

/// A validated request fault: an effect, the requests that it selects, and its counters.
public struct RequestFaultRule: Sendable {
    /// Why a rule is malformed or can never apply.
    public struct ValidationError: Error, Equatable, Sendable {
        public let message: String
    }

    /// The failure that a client receives instead of its response.
    public enum InjectedFailure: Equatable, Sendable {
        case error(InjectedErrorResponse)
        case reset
        /// No response at all.
        case timeout
    }

    public static let latencyUsMax: UInt64 = 600_000_000
    /// The shapes of endpoint faults, each as an effect and its default error.
    private static let shapes: [String: (effect: RequestFaultEffect, error: String?)] = [
        "refuse": (.error, "reset"), "silent": (.error, "timeout"), "errors": (.error, nil),
        "slow": (.delay, nil),
    ]

    public let effect: RequestFaultEffect
    /// Whether the rule was given as a shape of an endpoint fault.
    public let isEndpointFault: Bool
    public let filter: RequestFilter
    /// Set for `error`, `lost-response` and `late-write`, and for a `throttle` with a named error.
    public let failure: InjectedFailure?
    public let latencyUs: UInt64?
    public var counter: FaultInjectionCounter

    /// Validates a rule; `effect` is a ``RequestFaultEffect`` or the shape of an endpoint fault.
    public init(
        effect name: String,
        region: String? = nil,
        operations: [String]? = nil,
        table: String? = nil,
        index: String? = nil,
        key: String? = nil,
        nth: UInt64? = nil,
        times: UInt64? = nil,
        sharePpm: UInt64? = nil,
        seed: UInt64? = nil,
        error: String? = nil,
        latencyUs: UInt64? = nil
    ) throws(ValidationError) {
        let shape = Self.shapes[name]
        guard let effect = shape?.effect ?? RequestFaultEffect(rawValue: name) else {
            let valid = RequestFaultEffect.names.joined(separator: ", ")
            throw ValidationError(message: "unknown effect \(name); valid effects: \(valid)")
        }
        var filter = RequestFilter(
            region: region,
            operations: operations ?? [],
            table: table,
            index: index
        )
        do throws(KeyPattern.SyntaxError) {
            if let key { filter.key = try KeyPattern(key) }
        } catch {
            throw ValidationError(message: error.message)
        }
        try Self.require(nth != 0, orThrow: "nth counts from 1")
        try Self.require(times != 0, orThrow: "times must be at least 1")
        try Self.require(
            sharePpm ?? 0 <= FaultInjectionCounter.million,
            orThrow: "share must be at most 100%"
        )
        try Self.require(
            latencyUs ?? 0 <= Self.latencyUsMax,
            orThrow: "latency must be at most 10 minutes"
        )
        try Self.require(
            latencyUs == nil || effect == .delay || effect == .lateWrite,
            orThrow: "\(name) takes no latency; only delay and late-write do"
        )
        (self.effect, self.isEndpointFault, self.filter) = (effect, shape != nil, filter)
        self.failure = try Self.parseFailure(shape?.error ?? error, of: effect)
        self.latencyUs = latencyUs
        self.counter = FaultInjectionCounter(nth: nth, times: times, sharePpm: sharePpm, seed: seed)
        if effect != .duplicateDelivery { try self.checkOperationsApplicable(effectName: name) }
    }

    /// Returns why the effect cannot apply to the selected parts of a request, or nil if it can.
    public func inapplicableReason(for request: RequestSummary, at positions: [Int]) -> String? {
        if case .error(let error) = self.failure,
            let reason = error.inapplicableReason(for: request)
        {
            return reason
        }
        guard self.effect == .staleRead || self.effect == .staleIndex else {
            return self.effect.inapplicableReason(for: request)
        }
        let parts = positions.map { request.parts[$0] }
        return self.effect.inapplicableReason(
            for: RequestSummary(operation: request.operation, parts: parts)
        )
    }

    // MARK: Validation

    private static func require(_ condition: Bool, orThrow message: String) throws(ValidationError)
    {
        if !condition { throw ValidationError(message: message) }
    }

    private static func parseFailure(
        _ name: String?,
        of effect: RequestFaultEffect
    ) throws(ValidationError) -> InjectedFailure? {
        let errors: [InjectedErrorResponse]
        switch effect {
        case .error: errors = InjectedErrorResponse.known + InjectedErrorResponse.specific
        // After a 4xx, a client may rely on the write not being applied.
        case .lostResponse, .lateWrite:
            errors = InjectedErrorResponse.known.filter { $0.status >= 500 }
        case .throttle:
            errors = InjectedErrorResponse.known.filter {
                RequestSummary.isThrottlingError($0.name)
            }
        default:
            try self.require(name == nil, orThrow: "\(effect.rawValue) takes no error")
            return nil
        }
        let isThrottle = effect == .throttle
        guard let name = name ?? (isThrottle ? nil : effect == .lateWrite ? "timeout" : "500")
        else { return nil }
        if !isThrottle, name == "reset" { return .reset }
        if !isThrottle, name == "timeout" { return .timeout }
        guard let error = InjectedErrorResponse.find(named: name, among: errors),
            !isThrottle || error.status < 500
        else {
            let valid = errors.map(\.name) + (isThrottle ? [] : ["500 to 599", "reset", "timeout"])
            throw ValidationError(
                message: "unknown error \(name) for \(effect.rawValue); valid errors: "
                    + valid.joined(separator: ", ")
            )
        }
        return .error(error)
    }

    /// Requires that the rule can apply to every operation that it names, or else to any one.
    private func checkOperationsApplicable(effectName name: String) throws(ValidationError) {
        for operation in self.filter.operations {
            try Self.require(
                operation == RequestFilter.writes
                    || OperationRegistry.all.contains { $0.name == operation },
                orThrow: "unknown operation \(operation); \"atoll operations\" lists the valid ones"
            )
            if let reason = self.inapplicableReason(forOperation: operation) {
                throw ValidationError(message: "\(name) cannot apply to \(operation): \(reason)")
            }
        }
        let isPossible = OperationRegistry.all.contains {
            self.inapplicableReason(forOperation: $0.name) == nil
        }
        let selector = self.filter.index == nil ? "a key" : "an index"
        try Self.require(
            isPossible,
            orThrow:
                "\(name) applies to no request that is selected by \(selector); "
                + "remove that selector"
        )
    }

    /// Returns why the rule can apply to no request of an operation, or nil if it can to some.
    private func inapplicableReason(forOperation operation: String) -> String? {
        if operation == RequestFilter.writes {
            let reasons = RequestFilter.writeOperations.map(self.inapplicableReason(forOperation:))
            return reasons.contains(nil) ? nil : reasons[0]
        }
        let kinds = Self.kinds[operation] ?? []
        if self.filter.index != nil, !kinds.contains(.query), !kinds.contains(.scan) {
            return "only Query, Scan, SearchVectors and SELECT read an index"
        }
        if self.filter.key != nil, kinds.allSatisfy({ $0 == .scan }) {
            return "its requests contain no key"
        }
        guard !kinds.isEmpty else {
            return self.inapplicableReason(
                for: RequestSummary(operation: operation, parts: []),
                at: []
            )
        }
        let reasons = kinds.filter { self.filter.index == nil || $0.isRead }.map { kind in
            let index = kind == .query || kind == .scan ? "index" : nil
            var part = RequestSummary.ItemOperation(kind: kind, table: "table", index: index)
            part.isConsistent = RequestSummary(operation: operation, parts: []).isTransaction
            return self.inapplicableReason(
                for: RequestSummary(operation: operation, parts: [part]),
                at: [0]
            )
        }
        return reasons.contains(nil) ? nil : reasons[0]
    }

    /// One kind of read and one kind of write that each operation on items can contain.
    private static let kinds: [String: [RequestSummary.Kind]] = [
        "GetItem": [.get], "PutItem": [.put], "UpdateItem": [.update], "DeleteItem": [.delete],
        "Query": [.query], "Scan": [.scan], "BatchGetItem": [.get], "BatchWriteItem": [.put],
        "TransactGetItems": [.get], "TransactWriteItems": [.put],
        "ExecuteStatement": [.query, .put], "BatchExecuteStatement": [.get, .put],
        "ExecuteTransaction": [.get, .put], "SearchVectors": [.query],
    ]
}
