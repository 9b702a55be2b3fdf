import ControlAPI
import DynamoAPI
import HTTP
import JSON
import RequestFaults

/// Applies request faults to one authorized request.
///
/// It finds the rules that hit the request, and sends the node requests that their effects need.
/// The effects themselves are in `PerRequestFaultInjector+Effects.swift`.
final class PerRequestFaultInjector {
    /// A hit that a rule has reserved; it must end in `recordRuleHit` or `cancelFaultInjection`.
    struct PendingFaultInjection {
        let owner: ActiveFaultRule
        let number: UInt64
        /// The selected parts of the request.
        var positions: [Int]

        var rule: RequestFaultRule { self.owner.rule }
    }

    private static let defaultDelayUs: UInt64 = 1_000_000
    /// The length at which clients' text is cut in hits and in the history.
    private static let textMax = 200

    let client: ClientConnection
    let region: Region
    private let relay: ServiceRelay?
    /// The target and the decompressed body; nil for a request that is not an operation.
    private let source: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)?
    private let operation: String
    /// The fault that the client requested in its query string.
    private var clientRequestedRule: ActiveFaultRule?
    /// The descriptions of the request's tables, for the effects that look them up.
    private(set) var tables: [String: JSONValue] = [:]

    private(set) lazy var body =
        self.source.flatMap {
            RequestNameParser.parseBody(of: self.operation, in: $0.bytes, body: $0.body)
        } ?? [:]
    private(set) lazy var summary = RequestSummary(operation: self.operation, body: self.body)
    /// The decoded operation, or nil if a node would reject the request regardless of its tables.
    private(set) lazy var decoded: Operation? = self.source.flatMap {
        let endpoint = ServiceEndpoint(region: self.region.name)
        return try? OperationDecoder.decode(
            target: $0.target,
            body: $0.body,
            in: $0.bytes,
            at: endpoint
        )
    }

    var gateway: Gateway { self.client.gateway }
    /// Whether the supervisor executes the operation instead of a node.
    var isBackupOperation: Bool {
        guard let relay = self.relay, let target = self.client.request?.operation else {
            return false
        }
        return relay.isBackupOperation(target: target, in: self.client.bytes)
    }

    init(of client: ClientConnection, in region: Region, _ relay: ServiceRelay?) {
        (self.client, self.region, self.relay) = (client, region, relay)
        self.source = client.operation
        self.operation =
            self.source.map { RequestNameParser.operationName(inTarget: $0.bytes[$0.target]) } ?? ""
    }

    func start() {
        guard self.client.shouldExecute, let query = self.client.request?.query else { return }
        do throws(GatewayError) {
            self.clientRequestedRule = try ActiveFaultRule.parse(
                fromQuery: self.client.bytes[query]
            )
        } catch {
            return self.rejectAsClientError(
                .validation("\(RequestFaultEffect.parameter): \(error.message)")
            )
        }
        let needsStreamTable =
            self.operation == "GetRecords" && self.rules.contains { $0.rule.filter.table != nil }
        guard needsStreamTable, case .stream(.records(let iterator, _)) = self.decoded else {
            return self.applyDelays()
        }
        let request = NodeAPI.TableAccessInfoRequest { $0.partition = iterator.partition }
        let target = NodeAPI.access.encodeRequest(request).target
        self.callNode(
            HTTPRequestBuilder.controlRequest("GET", target, host: "127.0.0.1").serialize()
        ) { outcome in
            let access: NodeAPI.TableAccessInfo? = try? outcome.json?.decoded()
            self.summary.table = access?.table?.name
            if self.client.shouldExecute { self.applyDelays() }
        }
    }

    // MARK: Selection

    private var rules: [ActiveFaultRule] {
        let rules = self.gateway.rules.rules
        guard !self.client.isRoutingHealthCheck else { return rules.compactMap(\.forHealthCheck) }
        return self.clientRequestedRule.map { [$0] + rules } ?? rules
    }

    private func applyDelays() {
        let claims = self.reserveFaultInjections(forDelays: true)
        guard !claims.isEmpty else { return self.applyFirstMatchingRule() }
        var totalUs: UInt64 = 0
        for claim in claims {
            let latencyUs = claim.rule.latencyUs ?? Self.defaultDelayUs
            totalUs += latencyUs
            self.recordRuleHit(claim, outcome: "delayed by \(latencyUs / 1_000) ms")
        }
        self.client.delayRequest(by: min(totalUs, RequestFaultRule.latencyUsMax) * 1_000) {
            if self.client.shouldExecute { self.applyFirstMatchingRule() }
        }
    }

    private func applyFirstMatchingRule() {
        guard let claim = self.reserveFaultInjections(forDelays: false).first else {
            return self.forwardWithoutFault()
        }
        self.applyFaultEffect(of: claim)
    }

    /// Counts the request in each rule that selects it, and returns the reserved hits.
    ///
    /// Any number of delays can hit a request, but only one other effect.
    private func reserveFaultInjections(forDelays: Bool) -> [PendingFaultInjection] {
        var claims: [PendingFaultInjection] = []
        for owner in self.rules where (owner.rule.effect == .delay) == forDelays {
            let rule = owner.rule
            guard rule.isEndpointFault || !self.operation.isEmpty,
                rule.filter.matchesOperation(self.operation, in: self.region.name),
                let positions = rule.filter.matchingItemPositions(
                    in: self.summary,
                    region: self.region.name
                )
            else { continue }
            if let reason = self.skipReason(for: rule, at: positions) {
                let isUnrelated =
                    rule.effect == .staleRead
                    ? !self.summary.parts.contains(where: \.kind.isRead)
                    : rule.effect.inapplicableReason(for: self.summary) != nil
                owner.countSkippedRequest(reason, isUnrelated: isUnrelated)
            } else if let number = owner.rule.counter.countAndReserveInjection(
                isAvailable: forDelays || claims.isEmpty
            ) {
                claims.append(
                    PendingFaultInjection(owner: owner, number: number, positions: positions)
                )
            }
        }
        return claims
    }

    private func skipReason(for rule: RequestFaultRule, at positions: [Int]) -> String? {
        if let reason = rule.inapplicableReason(for: self.summary, at: positions) { return reason }
        guard rule.effect != .error, rule.effect != .delay else { return nil }
        switch self.decoded {
        case nil: return "the request is invalid"
        case .statement(.transaction(let transaction))
        where transaction.members.count != self.summary.parts.count:
            return "the request is invalid"
        default: break
        }
        let isShortest =
            rule.effect == .shortPage && TruncatedPageFault.limitRequestToOneItem(self.body) == nil
        return isShortest ? "the request has a Limit of 1" : nil
    }

    // MARK: Results

    /// Reports a hit in the rule's status, in the history and in the response's header.
    func recordRuleHit(_ claim: PendingFaultInjection, outcome: String) {
        let part = claim.positions.first.map { self.summary.parts[$0] }
        func truncateText(_ text: String) -> String {
            String(text.unicodeScalars.prefix(Self.textMax))
        }
        let hit = FaultRuleStatus.AffectedRequest {
            ($0.number, $0.region, $0.outcome) = (claim.number, self.region.name, outcome)
            $0.operation = truncateText(self.operation)
            $0.table = (part?.table ?? self.summary.table).map(truncateText)
            $0.key = part.flatMap { self.formatKey(of: $0, filter: claim.rule.filter) }.map(
                truncateText
            )
        }
        claim.owner.recordHit(hit)
        guard !self.client.isRoutingHealthCheck else { return }
        if !claim.rule.isEndpointFault { self.client.appliedEffect = claim.rule.effect }
        let definition = claim.owner.definition
        self.client.fault = RequestLogFaultTag(id: definition.id, effect: definition.effect)
        let request = [hit.region, hit.operation, hit.table, hit.key].compactMap { $0 }
        let subject = ([definition.id, definition.effect] + request).joined(separator: " ")
        self.gateway.recorder?.recordFaultHit(text: "\(subject): \(outcome)")
    }

    /// Returns a reserved hit to its rule.
    func cancelFaultInjection(_ claim: PendingFaultInjection, reason: String) {
        claim.owner.rule.counter.endInjectionReservation(isHit: false)
        claim.owner.countSkippedRequest(reason)
    }

    /// Formats a part's key, or returns nil if it is unknown, as in a put to a table that was not
    /// looked up.
    private func formatKey(of part: RequestSummary.ItemOperation, filter: RequestFilter) -> String?
    {
        let given = part.kind == .put ? filter.key?.names : part.attributes.members?.map(\.name)
        let names = (part.index == nil ? self.keyNames[part.table] : nil) ?? given ?? []
        let terms = names.compactMap { name in part.attributeText(of: name).map { "\(name)=\($0)" }
        }
        return terms.isEmpty ? nil : terms.joined(separator: ",")
    }

    /// The key attributes of the tables that were looked up.
    var keyNames: [String: [String]] {
        self.tables.mapValues {
            $0.arrayMember("KeySchema").compactMap { $0["AttributeName"]?.string }
        }
    }

    /// Returns an error that is the request's fault rather than the service's.
    func rejectAsClientError(_ error: ServiceError) {
        let response = InjectedErrorResponse(error)
        self.client.reject(status: response.status, name: response.name, body: response.body)
    }

    // MARK: Calls to nodes

    /// Serves the request without an effect.
    func forwardWithoutFault() {
        // The query string must not reach a node, which would apply or reject the effect.
        let hasEffectQuery =
            self.clientRequestedRule != nil && !self.operation.isEmpty && !self.isBackupOperation
        guard hasEffectQuery || !self.overtakenWrites.isEmpty else {
            return self.client.sendToBackend(in: self.region, relay: self.relay)
        }
        self.sendToNode(then: self.respond)
    }

    /// The late writes that execute if this request succeeds.
    private var overtakenWrites: [InjectedLateWrite] {
        self.gateway.rules.lateWrites.filter { $0.isSuperseded(by: self.summary, body: self.body) }
    }

    /// Executes the request, and then the late writes that it has overtaken.
    func sendToNode(
        query: String = "",
        body: JSONValue? = nil,
        then done: @escaping (InternalNodeRequest.Outcome) -> Void
    ) {
        let overtaken = self.overtakenWrites
        self.client.markRequestSent()
        self.callNode(self.encodeNodeRequest(query: query, body: body)) { outcome in
            self.gateway.rules.executeDelayedWrites(outcome.isSuccess ? overtaken[...] : []) {
                done(outcome)
            }
        }
    }

    func callNode(_ request: [UInt8], done: @escaping (InternalNodeRequest.Outcome) -> Void) {
        self.region.dispatchRequest(of: InternalNodeRequest(request, done: done))
    }

    /// The request for a node, with another query string and body, and an uncompressed response.
    func encodeNodeRequest(query: String = "", body: JSONValue? = nil) -> [UInt8] {
        guard let request = self.client.request else { preconditionFailure("no request is open") }
        var relayed: [UInt8] = []
        self.client.appendForwardedRequest(request, to: &relayed)
        let replaced =
            ["content-length", "accept-encoding"] + (body == nil ? [] : ["content-encoding"])
        let content = body?.serialized() ?? Array(relayed.suffix(request.body.count))
        var out = Array("POST ".utf8) + self.client.bytes[request.path]
        out += "\(query) HTTP/1.1\r\n".utf8
        for line in relayed.dropLast(request.body.count + 2).split(separator: 0x0A).dropFirst()
        where !replaced.contains(where: line.isHeaderLine) {
            out += line + [0x0A]
        }
        out += "Content-Length: \(content.count)\r\n\r\n".utf8
        return out + content
    }

    /// Fills ``tables``; `done` gets false if one of them does not exist.
    func describeTables(then done: @escaping (_ allExist: Bool) -> Void) {
        let names = Set(self.summary.parts.map(\.table))
        guard !names.isEmpty else { return done(true) }
        var (open, allExist) = (names.count, true)
        let builder = HTTPRequestBuilder.awsJSONRequest(
            ServiceOperation.describeTable.target,
            host: "127.0.0.1"
        )
        for name in names {
            let body: JSONValue = ["TableName": .string(name)]
            self.callNode(builder.serialize(body: body.serialized())) { outcome in
                let json = outcome.json
                self.tables[name] = json?["Table"]
                if json?.errorName == "ResourceNotFoundException" { allExist = false }
                open -= 1
                if open == 0 { done(allExist) }
            }
        }
    }

    func respond(_ outcome: InternalNodeRequest.Outcome) {
        switch outcome {
        case .responded(let response, let parser): self.client.relayResponse(response, from: parser)
        case .unsent(let error): self.client.fail(with: error)
        case .lost(let node): self.client.handleLostNode(node)
        }
    }

    /// Responds with a rewritten body, which gets its own checksum and is what the history records.
    func respond(rewritten body: JSONValue) {
        let outcome = InternalNodeRequest.Outcome(success: body, writer: &self.gateway.writer)
        self.respond(outcome)
    }
}
