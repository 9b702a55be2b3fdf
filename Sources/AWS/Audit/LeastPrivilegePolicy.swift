public import JSON

/// Builds a policy that allows exactly the recorded actions on the recorded resources.
public struct LeastPrivilegePolicy: Sendable {
    private var actions: [String: Set<String>] = [:]
    /// The number of calls that required a permission.
    public private(set) var calls = 0

    public init() {}

    public mutating func add(_ record: AuditTrailRecord) {
        let needs = record.requiredPermissions
        if !needs.isEmpty { self.calls += 1 }
        for need in needs {
            self.actions[Self.wildcardingGeneratedID(need.resource), default: []].insert(
                need.action
            )
        }
    }

    /// Replaces the generated part of an ARN with a wildcard.
    ///
    /// Streams, backups, exports and imports are named by creation time, which differs between
    /// runs.
    private static func wildcardingGeneratedID(_ resource: String) -> String {
        let path = resource.split(separator: "/", omittingEmptySubsequences: false)
        if path[0].hasSuffix(":bulk-operation") { return path[0] + "/*" }
        guard path.count > 3, path[2] != "index" else { return resource }
        return path.prefix(3).joined(separator: "/") + "/*"
    }

    /// Resources with the same actions share a statement.
    public var document: JSONValue {
        var statements: [(actions: [String], resources: [String])] = []
        for (resource, needed) in self.actions.sorted(by: { $0.key < $1.key }) {
            let actions = needed.sorted()
            if let index = statements.firstIndex(where: { $0.actions == actions }) {
                statements[index].resources.append(resource)
            } else {
                statements.append((actions, [resource]))
            }
        }
        return [
            "Version": "2012-10-17",
            "Statement": .array(
                statements.map {
                    [
                        "Effect": "Allow", "Action": .array($0.actions.map { .string($0) }),
                        "Resource": .array($0.resources.map { .string($0) }),
                    ]
                }
            ),
        ]
    }
}
