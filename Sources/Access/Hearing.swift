public import HTTP
import Policies
public import Primitives
public import Service

/// How a request has come.
public struct Circumstances: Sendable {
    public let now: WallTime
    public let address: String?
    public let userAgent: String?
    /// By TLS.
    let isSecure: Bool

    public init(now: WallTime, address: String?, userAgent: String?, isSecure: Bool = false) {
        self.now = now
        self.address = address
        self.userAgent = userAgent
        self.isSecure = isSecure
    }
}

/// A call with all that is known of its tables: ready to be judged.
public struct Hearing: Sendable {
    let call: Call
    /// For each need; nil where it is about no table, or the table is not there.
    private let tables: [TableFacts?]
    let circumstances: Circumstances

    public init(_ call: Call, tables: [TableFacts?], _ circumstances: Circumstances) {
        precondition(tables.count == call.needs.count)
        self.call = call
        self.tables = tables
        self.circumstances = circumstances
    }

    /// What the caller is answered instead; nil when all is allowed.
    public func refusal(of identity: Identity) -> ServiceError? {
        for index in self.call.needs.indices {
            let point = self.point(index, identity)
            guard
                let text = point.decide(for: identity).refusal(
                    of: identity.principal,
                    point.question
                )
            else { continue }
            return ServiceError(.accessDenied, text)
        }
        return self.refusalOfNewPolicy(identity)
    }

    /// A resource policy must mean something, and not lock its author out by mistake.
    private func refusalOfNewPolicy(_ identity: Identity) -> ServiceError? {
        let (operation, body) = (self.call.operation, self.call.body)
        guard operation == .putResourcePolicy || operation == .createTable,
            let text = body[operation == .createTable ? "ResourcePolicy" : "Policy"]?.string
        else { return nil }
        var point = self.point(self.call.needs.count - 1, identity)
        do throws(PolicyFault) {
            point.policy = try Policy(ofTable: text)
        } catch {
            let start = "One or more parameter values were invalid: Invalid policy document: "
            return ServiceError(.validation, start + error.message)
        }
        guard operation == .putResourcePolicy,
            body["ConfirmRemoveSelfResourceAccess"]?.bool != true,
            !point.decide(for: identity).isAllowed
        else { return nil }
        return ServiceError(
            .accessDenied,
            "The new resource policy will not allow you to update the resource policy in the "
                + "future."
        )
    }

    func point(_ index: Int, _ identity: Identity?) -> Point {
        var point = Point(self.call.needs[index], self.tables[index], self, identity?.context)
        // Or a table could be locked for good.
        if self.call.operation == .deleteResourcePolicy, identity?.principal.kind == .root {
            point.policy = nil
        }
        return point
    }

    /// Each action and resource once, in the order of the call.
    public var asked: [(action: String, resource: String)] {
        var seen: Set<[String]> = []
        return self.call.needs.indices.map { self.point($0, nil).question }
            .filter { seen.insert([$0.action, $0.resource]).inserted }.map {
                ($0.action, $0.resource)
            }
    }

    /// The names of the key attributes of a table that the call is about.
    public func keyNames(of table: String) -> [String] {
        let name = RequestedTable.name(table)
        return self.tables.first { $0?.name == name }??.keyNames ?? []
    }

    // MARK: Explanations

    /// For each need what decided, and what every statement had to say.
    public func explanation(for identity: Identity) -> JSONValue {
        let refusal = self.refusal(of: identity)
        return [
            "principal": .string(identity.principal.arn),
            "operation": .string(self.call.operation.name), "region": .string(self.call.region),
            "allowed": .bool(refusal == nil),
            "refusal": refusal.map { .string($0.message) } ?? .null,
            "needs": .array(
                self.call.needs.indices.map { self.point($0, identity).explained(for: identity) }
            ),
        ]
    }
}
