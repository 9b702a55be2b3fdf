import Authorization
import ControlAPI
import DynamoAPI
public import EventLoop
import HTTP
import JSON
import OperatingSystem
import Primitives
import SigV4
public import Topology

/// Authenticates callers, evaluates their IAM policies and writes the audit trail.
///
/// While policies are enforced, it rejects any request that it cannot decode or evaluate.
public final class IAMAuthenticator {
    private let settings: SecuritySettings
    /// Whether any setting needs requests to be checked; optional TLS alone does not.
    private let inspectsRequests: Bool
    private let keys: AccessKeysFile
    private let tables: TableAccessCache
    private let trail: AuditTrailWriter?
    private let explainer: PolicyExplainService
    private var headers = HTTPHeaderIndex()
    private var verifier = SignatureVerifier()
    private var policyMatches = PolicyMatchCache()

    /// Throws if the audit trail cannot be opened.
    public init(
        _ settings: SecuritySettings,
        keysFile: String,
        auditFile: String,
        on loop: EventLoop
    ) throws(LoopError) {
        self.settings = settings
        self.inspectsRequests =
            settings.signatures == .checked || settings.policies == .enforced
            || settings.audit != .off || settings.tls == .required
        self.keys = AccessKeysFile(keysFile, on: loop)
        self.tables = TableAccessCache(on: loop)
        self.trail = settings.audit == .off ? nil : try AuditTrailWriter(auditFile, on: loop)
        self.explainer = PolicyExplainService(
            keys: self.keys,
            tables: self.tables,
            isSecure: settings.tls != .off
        )
    }

    /// Allows or rejects a request, after the endpoint's faults and before any node sees it.
    func authenticate(_ candidate: PendingAuthRequest) {
        guard self.inspectsRequests, !candidate.isHealthCheck else { return candidate.allow() }
        self.headers.indexHeaders(of: candidate.request, in: candidate.bytes)
        let now = WallTime(nanoseconds: readClock(CLOCK_REALTIME))
        guard
            self.settings.tls != .required || candidate.isSecure || self.isFromAtollTool(candidate)
        else {
            let error = ServiceError.notSecure
            return self.rejectUnauthenticated(
                candidate,
                type: error.kind.typeName,
                message: error.message,
                now: now
            )
        }
        let caller: RequestCaller
        do throws(SignatureError) {
            caller = try self.identifyCaller(of: candidate, now: now)
        } catch {
            return self.rejectUnauthenticated(
                candidate,
                type: error.typeName,
                message: error.message,
                now: now
            )
        }
        guard self.settings.policies == .enforced || self.trail != nil else {
            return candidate.allow()
        }
        if case .atoll = caller, candidate.isRoutingHealthCheck { return candidate.allow() }
        if case .holder(let holder) = caller,
            self.isAllowedByFastPath(candidate, of: holder.identity)
        {
            return candidate.allow()
        }
        self.authorize(
            RequestWithCallerIdentity(
                candidate,
                of: caller,
                self.requestContext(for: candidate, now: now)
            )
        )
    }

    // MARK: Authentication

    /// Whether the request comes from an Atoll command that the cluster's user runs.
    ///
    /// It needs no signature, because that user can read the keys anyway.
    private func isFromAtollTool(_ candidate: PendingAuthRequest) -> Bool {
        self.headers.valueRange(of: HTTPRequestBuilder.toolHeader, in: candidate.bytes) != nil
            && candidate.isFromLocalOwner
    }

    private func identifyCaller(of candidate: PendingAuthRequest, now: WallTime)
        throws(SignatureError) -> RequestCaller
    {
        if self.isFromAtollTool(candidate) { return .atoll }
        guard self.settings.signatures == .checked else { return .unknown }
        guard let sent = candidate.chunked else {
            return try self.verifySignature(
                of: candidate.request,
                bytes: candidate.bytes,
                for: candidate,
                now: now
            )
        }
        self.headers.indexHeaders(of: sent.request, in: sent.bytes)
        defer { self.headers.indexHeaders(of: candidate.request, in: candidate.bytes) }
        return try self.verifySignature(
            of: sent.request,
            bytes: sent.bytes,
            for: candidate,
            now: now
        )
    }

    private func verifySignature(
        of request: HTTPRequest,
        bytes: [UInt8],
        for candidate: PendingAuthRequest,
        now: WallTime
    ) throws(SignatureError) -> RequestCaller {
        let claim = try UnverifiedSignature(request, bytes, self.headers)
        let terms = SignatureRequirements(
            region: candidate.signingRegion,
            service: candidate.signingName,
            maxClockSkew: self.settings.clockDifference
        )
        try claim.checkRequirements(terms, now: now)
        guard let holder = self.keys.credential(forKeyID: claim.keyID) else { throw .unknownKey }
        try self.verifier.verify(
            claim,
            by: holder.secret,
            of: request,
            bytes,
            self.headers,
            now: now
        )
        return .holder(holder)
    }

    private func rejectUnauthenticated(
        _ candidate: PendingAuthRequest,
        type: String,
        message: String,
        now: WallTime
    ) {
        if let trail = self.trail, trail.shouldLogAuthFailure() {
            let identified = RequestWithCallerIdentity(
                candidate,
                of: .unknown,
                self.requestContext(for: candidate, now: now)
            )
            let event = identified.makeAuditEvent(nil)
            candidate.observeResponse { trail.write(event, response: $0) }
        }
        let body: JSONValue = [
            "__type": .string(type), "message": .string(message),
        ]
        candidate.reject(status: 400, type: type, body: body.serialized())
    }

    private func requestContext(for candidate: PendingAuthRequest, now: WallTime) -> RequestOrigin {
        let bytes = candidate.bytes
        let agent = self.headers.valueRange(of: "user-agent", in: bytes).map {
            String(decoding: bytes[$0].prefix(1_024), as: UTF8.self)
        }
        return RequestOrigin(
            now: now,
            address: candidate.address,
            userAgent: agent,
            isSecure: candidate.isSecure
        )
    }

    // MARK: Authorization

    /// Whether the fast path allows an item request without decoding it.
    ///
    /// It covers most item requests, unless all requests are audited.
    private func isAllowedByFastPath(_ candidate: PendingAuthRequest, of identity: SigningIdentity)
        -> Bool
    {
        let (request, bytes) = (candidate.request, candidate.bytes)
        guard self.settings.policies == .enforced, self.settings.audit != .all,
            candidate.service == nil, request.method == .post, request.path.count == 1,
            request.contentEncoding.isEmpty,
            let operation = OperationRegistry.findOperation(target: bytes[request.operation]),
            let authorizer = FastPathAuthorizer(
                operation,
                body: request.body,
                in: bytes,
                region: candidate.region
            ),
            let table = self.tables.cachedMetadata(authorizer.locator, in: candidate.regions)
        else { return false }
        return authorizer.allows(identity, on: table, cache: self.policyMatches)
    }

    private func authorize(_ identified: RequestWithCallerIdentity) {
        let isEnforced = self.principalToAuthorize(for: identified) != nil
        guard isEnforced || self.isAudited(identified) else {
            return self.auditThenAllowOrReject(identified)
        }
        let call: AuthorizationRequest
        do throws(ServiceError) {
            call = try identified.decodeForAuthorization()
        } catch {
            return self.auditThenAllowOrReject(identified, rejection: isEnforced ? error : nil)
        }
        let regions = identified.candidate.regions
        if let tables = call.resolveTableMetadata({ self.tables.cachedMetadata($0, in: regions) }) {
            return self.enforcePolicies(
                on: identified,
                using: RequestAuthorizer(call, tables: tables, identified.context)
            )
        }
        self.tables.lookUpTables(call.tableLocators, in: regions) { tables, isKnown in
            let evaluation = RequestAuthorizer(call, tables: tables, identified.context)
            guard isKnown || !isEnforced else {
                return self.auditThenAllowOrReject(
                    identified,
                    authorizer: evaluation,
                    rejection: .policyUnavailable
                )
            }
            self.enforcePolicies(on: identified, using: evaluation)
        }
    }

    private func enforcePolicies(
        on identified: RequestWithCallerIdentity,
        using evaluation: RequestAuthorizer
    ) {
        guard let identity = self.principalToAuthorize(for: identified)?.identity,
            let rejection = evaluation.denialError(for: identity, cache: &self.policyMatches)
        else { return self.auditThenAllowOrReject(identified, authorizer: evaluation) }
        if rejection.kind == .accessDenied { self.explainer.recordDenial(evaluation, of: identity) }
        self.auditThenAllowOrReject(identified, authorizer: evaluation, rejection: rejection)
    }

    /// Returns the caller whose policies apply, or nil if none are enforced.
    private func principalToAuthorize(for identified: RequestWithCallerIdentity)
        -> AccessKeyCredential?
    {
        guard self.settings.policies == .enforced, case .holder(let holder) = identified.caller
        else {
            return nil
        }
        return holder
    }

    private func isAudited(_ identified: RequestWithCallerIdentity) -> Bool {
        self.settings.audit == .all
            || self.settings.audit == .control && !identified.isDataOperation
    }

    private func auditThenAllowOrReject(
        _ identified: RequestWithCallerIdentity,
        authorizer evaluation: RequestAuthorizer? = nil,
        rejection: ServiceError? = nil
    ) {
        let isAudited = self.isAudited(identified)
        let changesTables = rejection == nil && identified.mayChangeTables
        if isAudited || changesTables {
            let event = isAudited ? identified.makeAuditEvent(evaluation) : nil
            identified.candidate.observeResponse { [tables, trail] response in
                // Invalidate before the response is sent, so that the client's next request sees
                // its change.
                if changesTables { tables.invalidateAll() }
                if let event { trail?.write(event, response: response) }
            }
        }
        guard let rejection else { return identified.candidate.allow() }
        identified.reject(rejection)
    }

    // MARK: The gateway's calls

    func reloadKeys() -> GatewayAPI.AuthStatus {
        self.keys.reloadIfChanged()
        return .init { ($0.keysFault, $0.trail) = (self.keys.loadError, self.trail?.status) }
    }

    func explainPolicyDecision(
        _ request: GatewayAPI.AuthRequest,
        regions: GatewayRegionList,
        reply: RouteReply<GatewayAPI.AuthorizationExplanation>
    ) throws(APIError) {
        try self.explainer.explainDecision(request, regions: regions, reply: reply)
    }

    /// Flushes at the end of each loop turn, before the turn's output is sent.
    func flushAuditRecords() { self.trail?.flush() }

    func close() {
        self.keys.close()
        self.trail?.flush()
    }
}

extension ServiceError {
    fileprivate static let notSecure = ServiceError(
        .accessDenied,
        "This cluster requires TLS. Use https:// in the endpoint."
    )

    fileprivate static let policyUnavailable = ServiceError(
        .serviceUnavailable,
        "Cannot read the table's policy: no node of the region responds."
    )
}

func logToStandardError(_ text: String) {
    let line = Array("atoll gateway: \(text)\n".utf8)
    _ = write(STDERR_FILENO, line, line.count)
}
