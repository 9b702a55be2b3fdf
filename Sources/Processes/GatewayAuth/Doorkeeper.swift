import Authorization
public import ControlAPI
import DynamoAPI
public import EventLoop
public import Gateway
import Glibc
import HTTP
import JSON
import Primitives
import SigV4
public import Topology

/// The gateway's door: finds out who asks, has policies say whether they may, and writes it down.
///
/// Whatever it cannot read or find out, it refuses while policies are enforced.
public final class Doorkeeper: Door {
    private let settings: SecuritySettings
    /// Not where TLS is offered and nothing else is asked.
    private let looksAtRequests: Bool
    private let keys: KeysFile
    private let tables: TableWatch
    private let trail: Trail?
    private let explainer: Explainer
    @exclusivity(unchecked) private var headers = HeaderLines()
    @exclusivity(unchecked) private var verifier = Verifier()
    @exclusivity(unchecked) private var shortlists = Shortlists()

    /// - Throws: when the trail cannot be opened.
    public init(
        _ settings: SecuritySettings,
        keysFile: String,
        auditFile: String,
        on loop: EventLoop
    ) throws(LoopError) {
        self.settings = settings
        self.looksAtRequests =
            settings.signatures == .checked || settings.policies == .enforced
            || settings.audit != .off || settings.tls == .required
        self.keys = KeysFile(keysFile, on: loop)
        self.tables = TableWatch(on: loop)
        self.trail = settings.audit == .off ? nil : try Trail(auditFile, on: loop)
        self.explainer = Explainer(
            keys: self.keys,
            tables: self.tables,
            isSecure: settings.tls != .off
        )
    }

    public func admit(_ visit: Visit) {
        guard self.looksAtRequests, !visit.isHealthCheck else { return visit.proceed() }
        self.headers.read(visit.request, visit.bytes)
        let now = WallTime(nanoseconds: readClock(CLOCK_REALTIME))
        guard self.settings.tls != .required || visit.isSecure || self.isOfAtoll(visit) else {
            let error = ServiceError.notSecure
            return self.turnAway(visit, error.kind.typeName, error.message, now: now)
        }
        let caller: Caller
        do throws(SignatureFault) {
            caller = try self.caller(of: visit, now: now)
        } catch {
            return self.turnAway(visit, error.typeName, error.message, now: now)
        }
        guard self.settings.policies == .enforced || self.trail != nil else {
            return visit.proceed()
        }
        if case .atoll = caller, visit.isRouteCheck { return visit.proceed() }
        if case .holder(let holder) = caller, self.allowsAtAGlance(visit, of: holder.identity) {
            return visit.proceed()
        }
        self.hear(Arrival(visit, of: caller, self.circumstances(visit, now: now)))
    }

    // MARK: Who

    /// The user who runs the cluster can read its keys as well.
    private func isOfAtoll(_ visit: Visit) -> Bool {
        self.headers.value(HTTPRequestBuilder.toolHeader, in: visit.bytes) != nil
            && visit.isOfProgramHere
    }

    private func caller(of visit: Visit, now: WallTime) throws(SignatureFault) -> Caller {
        if self.isOfAtoll(visit) { return .atoll }
        guard self.settings.signatures == .checked else { return .unknown }
        guard let sent = visit.chunked else {
            return try self.signer(of: visit.request, visit.bytes, visit, now: now)
        }
        self.headers.read(sent.request, sent.bytes)
        defer { self.headers.read(visit.request, visit.bytes) }
        return try self.signer(of: sent.request, sent.bytes, visit, now: now)
    }

    private func signer(
        of request: HTTPRequest,
        _ bytes: [UInt8],
        _ visit: Visit,
        now: WallTime
    ) throws(SignatureFault) -> Caller {
        let claim = try Claim(request, bytes, self.headers)
        let terms = SignatureTerms(
            region: visit.signingRegion,
            service: visit.signingName,
            clockDifference: self.settings.clockDifference
        )
        try claim.check(terms, now: now)
        guard let holder = self.keys.holder(of: claim.keyID) else { throw .unknownKey }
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

    private func turnAway(_ visit: Visit, _ type: String, _ message: String, now: WallTime) {
        if let trail = self.trail, trail.takesStranger() {
            let arrival = Arrival(visit, of: .unknown, self.circumstances(visit, now: now))
            let event = arrival.event(nil)
            visit.watch { trail.write(event, $0) }
        }
        let body: JSONValue = [
            "__type": .string(type), "message": .string(message),
        ]
        visit.refuse(status: 400, type: type, body: body.serialized())
    }

    private func circumstances(_ visit: Visit, now: WallTime) -> Circumstances {
        let bytes = visit.bytes
        let agent = self.headers.value("user-agent", in: bytes).map {
            String(decoding: bytes[$0].prefix(1_024), as: UTF8.self)
        }
        return Circumstances(
            now: now,
            address: visit.address,
            userAgent: agent,
            isSecure: visit.isSecure
        )
    }

    // MARK: Whether

    /// Most work on items is allowed without being decoded, unless the trail wants all of it.
    private func allowsAtAGlance(_ visit: Visit, of identity: Identity) -> Bool {
        let (request, bytes) = (visit.request, visit.bytes)
        guard self.settings.policies == .enforced, self.settings.audit != .all,
            visit.service == nil, request.method == .post, request.path.count == 1,
            request.contentEncoding.isEmpty,
            let operation = Registry.operation(target: bytes[request.operation]),
            let glance = Glance(operation, body: request.body, in: bytes, region: visit.region),
            let table = self.tables.fresh(glance.place, visit.regions)
        else { return false }
        return glance.allows(identity, table, self.shortlists)
    }

    private func hear(_ arrival: Arrival) {
        let isJudged = self.judged(arrival) != nil
        guard isJudged || self.isRecorded(arrival) else { return self.end(arrival) }
        let call: Call
        do throws(ServiceError) {
            call = try arrival.call()
        } catch {
            return self.end(arrival, refusal: isJudged ? error : nil)
        }
        let regions = arrival.visit.regions
        if let tables = call.tables({ self.tables.fresh($0, regions) }) {
            return self.judge(arrival, Hearing(call, tables: tables, arrival.circumstances))
        }
        self.tables.facts(of: call.places, regions) { tables, isKnown in
            let hearing = Hearing(call, tables: tables, arrival.circumstances)
            guard isKnown || !isJudged else {
                return self.end(arrival, hearing, refusal: .noNodeTells)
            }
            self.judge(arrival, hearing)
        }
    }

    private func judge(_ arrival: Arrival, _ hearing: Hearing) {
        guard let identity = self.judged(arrival)?.identity,
            let refusal = hearing.refusal(of: identity, &self.shortlists)
        else { return self.end(arrival, hearing) }
        if refusal.kind == .accessDenied { self.explainer.note(hearing, of: identity) }
        self.end(arrival, hearing, refusal: refusal)
    }

    /// Whose policies count; nil when none do.
    private func judged(_ arrival: Arrival) -> KeyHolder? {
        guard self.settings.policies == .enforced, case .holder(let holder) = arrival.caller else {
            return nil
        }
        return holder
    }

    private func isRecorded(_ arrival: Arrival) -> Bool {
        self.settings.audit == .all || self.settings.audit == .control && !arrival.isOnData
    }

    private func end(_ arrival: Arrival, _ hearing: Hearing? = nil, refusal: ServiceError? = nil) {
        let isRecorded = self.isRecorded(arrival)
        let changesTables = refusal == nil && arrival.mayChangeTables
        if isRecorded || changesTables {
            let event = isRecorded ? arrival.event(hearing) : nil
            arrival.visit.watch { [tables, trail] answer in
                // Before the client hears of it: its next request meets what it has done.
                if changesTables { tables.doubtAll() }
                if let event { trail?.write(event, answer) }
            }
        }
        guard let refusal else { return arrival.visit.proceed() }
        arrival.refuse(refusal)
    }

    // MARK: The gateway's calls

    public func refresh() -> GatewayAPI.AuthStatus {
        self.keys.refresh()
        return .init { ($0.keysFault, $0.trail) = (self.keys.fault, self.trail?.status) }
    }

    public func explain(
        _ request: GatewayAPI.AuthRequest,
        _ regions: RegionDirectory,
        _ reply: RouteReply<GatewayAPI.Explanation>
    ) throws(APIError) {
        try self.explainer.explain(request, regions, reply)
    }

    public func flush() { self.trail?.flush() }

    public func close() {
        self.keys.close()
        self.trail?.flush()
    }
}

extension ServiceError {
    fileprivate static let notSecure = ServiceError(
        .accessDenied,
        "This cluster requires TLS. Use https:// in the endpoint."
    )

    fileprivate static let noNodeTells = ServiceError(
        .serviceUnavailable,
        "Cannot read the table's policy: no node of the region responds."
    )
}

func log(_ text: String) {
    let line = Array("atoll gateway: \(text)\n".utf8)
    _ = write(STDERR_FILENO, line, line.count)
}
