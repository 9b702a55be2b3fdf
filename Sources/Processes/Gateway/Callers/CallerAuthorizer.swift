import Authorization
import ControlAPI
import DynamoAPI
import EventLoop
import JSON
import OperatingSystem
import Primitives
import RequestFaults

/// Judges the DynamoDB requests of a function by the policies of its role.
///
/// The endpoint identifies the function, so this needs no signatures and no `policies: enforced`.
final class CallerAuthorizer {
    /// A report has room for only a few denials of each function.
    private static let denialsMax = 5

    private let identity: SigningIdentity
    /// The keys and tags of tables; nil if no policy has a condition, which alone needs them.
    private let tables: TableAccessCache?
    private var matches = PolicyMatchCache()
    /// The first distinct messages with which requests were denied.
    private(set) var denials: [String] = []

    init(_ role: GatewayAPI.CallerRole, on loop: EventLoop) throws(APIError) {
        let documents = role.policies.map { (try? JSONValue(parsing: Array($0.utf8))) ?? .null }
        let policies = documents.enumerated().map { JSONValue.Member("\($0 + 1)", $1) }
        // IAM allows 64 characters, of which a logical ID may have more.
        let name = String(
            role.name.filter { $0.isASCII && ($0.isLetter || $0.isNumber) }.suffix(64)
        )
        let entry = JSONValue.Member(name.isEmpty ? "role" : name, ["policies": .object(policies)])
        do throws(KeyringError) {
            self.identity = try Keyring(["roles": .object([entry])]).roles[0]
        } catch {
            throw APIError(400, error.message)
        }
        let statements = documents.flatMap { $0["Statement"]?.array ?? [$0["Statement"] ?? .null] }
        let hasConditions = statements.contains { $0["Condition"] != nil }
        self.tables = hasConditions ? TableAccessCache(on: loop) : nil
    }

    /// Rejects the client's request, or else calls `proceed`.
    func authorize(_ client: ClientConnection, in region: Region, proceed: @escaping () -> Void) {
        // A node rejects a malformed request. A stream's ARN is not part of every call to it.
        guard client.shouldExecute, let (bytes, target, body) = client.operation,
            let operation = OperationRegistry.findOperation(target: bytes[target]),
            operation.api != .streams,
            let call = try? AuthorizationRequest(
                operation,
                body: body,
                in: bytes,
                region: region.name
            )
        else { return proceed() }
        func decide(_ tables: [TableAccessMetadata?]) {
            let now = WallTime(nanoseconds: readClock(CLOCK_REALTIME))
            // On AWS, the SDK would have used TLS.
            let origin = RequestOrigin(now: now, address: nil, userAgent: nil, isSecure: true)
            let authorizer = RequestAuthorizer(call, tables: tables, origin)
            guard let denial = authorizer.denialError(for: self.identity, cache: &self.matches),
                denial.kind == .accessDenied
            else { return proceed() }
            if self.denials.count < Self.denialsMax, !self.denials.contains(denial.message) {
                self.denials.append(denial.message)
            }
            client.fail(with: InjectedErrorResponse(denial))
        }
        guard let cache = self.tables else { return decide(call.tableLocators.map { _ in nil }) }
        let regions = GatewayRegionList(gateway: client.gateway)
        cache.lookUpTables(call.tableLocators, in: regions) { tables, isKnown in
            guard client.shouldExecute else { return }
            // If no node responds, the request must meet that fault, and not a denial.
            if isKnown { decide(tables) } else { proceed() }
        }
    }
}
