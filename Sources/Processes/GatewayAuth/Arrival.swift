import AWSProtocols
import Audit
import Authorization
import DynamoAPI
import Gateway
import HTTP
import IAMPolicy
import JSON
import Primitives

/// Whose request it is.
enum Caller {
    /// Nobody has proved anything.
    case unknown
    /// One of Atoll's own commands or processes, on this machine.
    case atoll
    case holder(KeyHolder)
}

extension Visit {
    /// `GET /`, which load balancers ask without a signature.
    var isHealthCheck: Bool {
        (self.request.method == .get || self.request.method == .head)
            && self.request.path.count == 1
            && self.request.operation.isEmpty && self.service == nil
    }

    /// By its path; nodes go by that before any target.
    fileprivate var isLambda: Bool {
        self.service == nil && self.request.path.count > 1
            && TriggerPath.isLambda(String(decoding: self.bytes[self.request.path], as: UTF8.self))
    }

    /// One of DynamoDB's operations is carried out by another service, and is still DynamoDB's.
    fileprivate var otherService: String? {
        guard let service = self.service else { return nil }
        let target = self.bytes[self.request.operation]
        return target.starts(with: "DynamoDB_".utf8) ? nil : service
    }

    /// The service that it must be signed for: the one that it would reach, whatever it says.
    var signingName: String { self.otherService ?? (self.isLambda ? "lambda" : "dynamodb") }
}

/// A request whose caller is settled.
final class Arrival {
    let visit: Visit
    let caller: Caller
    let circumstances: Circumstances
    /// Nil for another service's request, and for one that names no operation of clients.
    private let operation: ServiceOperation?
    /// The body as a node would read it, once ``call()`` has.
    @exclusivity(unchecked) private var body: (bytes: [UInt8], range: Range<Int>)?
    /// A request of another service, once ``call()`` has read it.
    @exclusivity(unchecked) private var other: OtherCall?

    /// Those on items come first, and are found sooner than a hash is made.
    private static let ofClients = Registry.all.map { ObjectIdentifier($0) }

    /// Inflates nothing: the caller may be a stranger.
    init(_ visit: Visit, of caller: Caller, _ circumstances: Circumstances) {
        self.visit = visit
        self.caller = caller
        self.circumstances = circumstances
        self.operation = Self.operation(of: visit).flatMap {
            Self.ofClients.contains(ObjectIdentifier($0)) ? $0 : nil
        }
    }

    private static func operation(of visit: Visit) -> ServiceOperation? {
        var request = visit.request
        guard visit.otherService == nil else { return nil }
        guard visit.isLambda else {
            guard request.method == .post else { return nil }
            return Registry.operation(target: visit.bytes[request.operation])
        }
        // With both, a node would go by the path and the gateway by the target.
        guard request.operation.isEmpty else { return nil }
        request.body = 0..<0
        return (try? TriggerPath.request(request, visit.bytes)).flatMap {
            Registry.operation(target: $0.bytes[$0.target])
        }
    }

    var isOnData: Bool { self.operation?.isOnData ?? false }

    /// Their keys, tags or policies.
    var mayChangeTables: Bool { self.operation.map { !$0.isOnData && !$0.onlyReads } ?? false }

    func call() throws(ServiceError) -> Call {
        let visit = self.visit
        if let service = visit.otherService {
            guard let relayed = visit.relayed else {
                throw ServiceError(.serialization, "The body is too large, or cannot be inflated.")
            }
            let other = OtherCall(relayed, of: service, region: visit.region)
            self.other = other
            return try other.needed()
        }
        let parts =
            visit.isLambda ? try TriggerPath.request(visit.request, visit.bytes) : visit.operation
        guard let operation = self.operation else {
            throw .unknownOperation(visit.bytes[visit.request.operation])
        }
        guard let parts else { throw .internalServer }
        self.body = (parts.bytes, parts.body)
        return try Call(operation, body: parts.body, in: parts.bytes, region: visit.region)
    }

    func refuse(_ refusal: ServiceError) {
        guard let reply = self.other?.reply(refusal) else {
            return self.visit.refuse(
                status: refusal.kind.status,
                type: refusal.kind.typeName,
                body: ResponseEncoder.encode(refusal)
            )
        }
        let headers = reply.headers.map { ($0.name, $0.value) }
        self.visit.refuse(
            status: reply.status,
            headers: headers + [("Content-Type", reply.contentType)],
            body: reply.body
        )
    }

    // MARK: The trail

    func event(_ hearing: Hearing?) -> AuditEvent {
        var event = AuditEvent(
            service: self.visit.signingName,
            name: self.operation?.name ?? self.other?.name ?? self.nameAsSent,
            region: self.visit.region,
            time: self.circumstances.now
        )
        event.caller = self.recordedCaller
        event.address = self.circumstances.address ?? ""
        event.userAgent = self.circumstances.userAgent ?? ""
        event.isOnData = self.isOnData
        event.needs = hearing?.asked ?? []
        event.onlyReads =
            self.operation?.onlyReads
            ?? ["Describe", "List", "Get"].contains { event.name.hasPrefix($0) }
        if self.operation?.capacity == .statements, !event.needs.isEmpty {
            event.onlyReads = event.needs.allSatisfy { $0.action.hasSuffix("Select") }
        }
        // Of what could not be read nobody knows where its values stand.
        guard let hearing, let body = self.body else { return event }
        guard body.range.count <= Parameters.bodyBytesMax,
            let json = try? JSONValue(parsing: body.bytes, in: body.range)
        else {
            event.parameters = Parameters.omitted(bytes: body.range.count)
            return event
        }
        event.parameters =
            self.isOnData
            ? Parameters.ofData(json, keyNames: hearing.keyNames) : Parameters.ofControl(json)
        return event
    }

    /// The end of the target; without one, method and path.
    private var nameAsSent: String {
        let (request, bytes) = (self.visit.request, self.visit.bytes)
        let name =
            bytes[request.operation].split(separator: UInt8(ascii: ".")).last
            ?? bytes[request.head.lowerBound..<request.path.upperBound]
        return String(decoding: name.prefix(200), as: UTF8.self)
    }

    private var recordedCaller: AuditEvent.Caller {
        switch self.caller {
        case .atoll: return .atoll
        case .unknown:
            let key = self.visit.bytes[self.visit.request.accessKey].prefix(128)
            return .unknown(key: String(decoding: key, as: UTF8.self))
        case .holder(let holder):
            let principal = holder.identity.principal
            let known = AuditEvent.Caller.Known(
                id: principal.id,
                arn: principal.arn,
                account: principal.account,
                key: holder.keyID
            )
            return switch principal.kind {
            case .root: .root(known)
            case .user: .user(known, name: principal.name)
            case .session: .session(known, role: principal.role ?? "")
            }
        }
    }
}
