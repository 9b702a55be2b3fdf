import JSON
import YAML

/// Finds the tables that a function's role allows only in some regions.
///
/// A table's `arn` names one replica, so a policy with it locks a function out of the others. A
/// role with any policy that the file does not fully give has no such limit.
extension TerraformResolver {
    /// The prefixes of AWS's policies that are known to allow no request for a table's items.
    private static let unrelatedPolicies = [
        "AWSLambdaBasicExecution", "AWSLambdaVPCAccess", "AWSLambdaSQSQueue",
        "AWSLambdaDynamoDBExecution", "AWSXRay", "AWSXray", "CloudWatch", "AmazonSQS", "AmazonSNS",
        "AmazonS3", "AmazonEventBridge",
    ]
    /// The resources that can allow what the policies of a role do not.
    private static let otherGrants: Set = [
        "aws_dynamodb_resource_policy", "aws_iam_policy_attachment",
        "aws_iam_role_policy_attachments_exclusive",
    ]

    /// Returns the name of a function's role, unless a parameter replaces the role.
    func roleName(of function: Resource) -> String? {
        guard self.overrides[function.id + ".role"] == nil else { return nil }
        return self.lastName(in: self.argument(["role"], of: function, isLink: true))
    }

    /// Returns the regions in which a role allows each table that it names and limits.
    func findTableRegions(ofRole role: String) -> [String: [String]] {
        var grants: [(region: String, table: String)] = []
        for policy in self.findPolicies(ofRole: role) {
            guard let arns = Self.findTableARNs(in: policy) else { return [:] }
            for arn in arns {
                let parts = arn.split(
                    separator: ":",
                    maxSplits: 5,
                    omittingEmptySubsequences: false
                )
                guard parts.count == 6, !arn.contains(Self.referenceMark), !arn.contains("${")
                else { return [:] }
                guard parts[2] == "dynamodb" || Self.hasWildcard(parts[2]) else { continue }
                let path = parts[5].split(separator: "/")
                guard path.dropFirst(2).first != "stream" else { continue }
                grants.append((String(parts[3]), String(path.dropFirst().first ?? "*")))
            }
        }
        var limits: [String: [String]] = [:]
        for table in Set(grants.map(\.table)) where !Self.hasWildcard(table) {
            let regions = grants.filter { grant in
                Self.hasWildcard(grant.table)
                    ? table.hasPrefix(grant.table.prefix { $0 != "*" && $0 != "?" })
                    : table == grant.table
            }.map(\.region)
            if !regions.contains(where: Self.hasWildcard) { limits[table] = Set(regions).sorted() }
        }
        return limits
    }

    private static func hasWildcard(_ text: some StringProtocol) -> Bool {
        text.contains { $0 == "*" || $0 == "?" }
    }

    /// Returns the name at the end of an ARN.
    private func lastName(in value: Value) -> String? {
        self.knownText(value)?.split(separator: "/").last.map(String.init)
    }

    func groupPartsByRole() -> [String?: [Resource]] {
        Dictionary(grouping: self.file.others.filter { $0.type.hasPrefix("aws_iam_role_policy") }) {
            self.lastName(in: self.argument(["role"], of: $0, isLink: true))
        }
    }

    /// Returns the text of each of a role's policies, or unknown for one that the file lacks.
    private func findPolicies(ofRole name: String) -> [Value] {
        func find(_ type: String, named name: String) -> Resource? {
            self.file.others.first { $0.type == type && self.name(of: $0) == name }
        }
        guard let role = find("aws_iam_role", named: name), self.roleParts[nil] == nil,
            !self.file.others.contains(where: { Self.otherGrants.contains($0.type) })
        else { return [.unknown] }
        var policies = self.arguments("policy", ofBlocks: "inline_policy", in: role)
        var attached: [Value] = []
        switch self.argument(["managed_policy_arns"], of: role, isLink: false) {
        case .null: break
        case .list(let arns): attached = arns
        default: return [.unknown]
        }
        for part in self.roleParts[name] ?? [] {
            if part.type == "aws_iam_role_policy" {
                policies.append(self.argument(["policy"], of: part, isLink: false))
            } else {
                attached.append(self.argument(["policy_arn"], of: part, isLink: false))
            }
        }
        for arn in attached {
            guard let name = self.lastName(in: arn) else { return [.unknown] }
            if let policy = find("aws_iam_policy", named: name) {
                policies.append(self.argument(["policy"], of: policy, isLink: false))
            } else if !Self.unrelatedPolicies.contains(where: name.hasPrefix) {
                return [.unknown]
            }
        }
        return policies.filter { $0.text != "" }
    }

    /// Returns the resources for which a policy allows DynamoDB's actions; nil if that is open.
    private static func findTableARNs(in policy: Value) -> [String]? {
        guard let text = policy.text, let document = try? JSONValue(parsing: Array(text.utf8))
        else { return nil }
        func list(_ value: JSONValue?) -> [JSONValue] { value?.array ?? value.map { [$0] } ?? [] }
        var arns: [String] = []
        for statement in list(document["Statement"]) where statement["Effect"]?.string != "Deny" {
            let services = list(statement["Action"]).compactMap(\.string).map {
                $0.lowercased().prefix { $0 != ":" }
            }
            // With STS, a function can act as another role.
            guard !services.isEmpty, !services.contains("sts") else { return nil }
            guard services.contains(where: { $0 == "dynamodb" || self.hasWildcard($0) }) else {
                continue
            }
            let resources = list(statement["Resource"]).compactMap(\.string)
            guard !resources.isEmpty else { return nil }
            arns += resources
        }
        return arns
    }

    /// Returns the statements of an `aws_iam_policy_document` that is read only during apply.
    func encodePolicyDocument(_ document: Resource) -> Value {
        for name in ["source_policy_documents", "override_policy_documents"] {
            guard case .null = self.argument([name], of: document, isLink: false) else {
                return .unknown
            }
        }
        let (effects, actions, resources) = (
            self.arguments("effect", ofBlocks: "statement", in: document),
            self.arguments("actions", ofBlocks: "statement", in: document),
            self.arguments("resources", ofBlocks: "statement", in: document)
        )
        guard effects.count == actions.count, actions.count == resources.count else {
            return .unknown
        }
        let statements = effects.indices.map {
            Value.map(["Effect": effects[$0], "Action": actions[$0], "Resource": resources[$0]])
        }
        return self.encodeText(.map(["Statement": .list(statements)]))
    }
}
