import YAML

/// Translates the permissions in `serverless.yml` into the roles that the framework creates.
extension ServerlessTranslator {
    private static let sharedRoleID = "IamRoleLambdaExecution"
    private static let ownRolePlugin = "serverless-iam-roles-per-function"

    /// The keys with which a plugin gives a function its own role; empty without that plugin.
    var ownRoleKeys: [String] {
        self.evaluator.service?.plugins.contains(Self.ownRolePlugin) == true
            ? ["iamRoleStatements", "iamRoleStatementsInherit"] : []
    }

    /// Returns the ARN of a function's role.
    mutating func translateRole(of function: YAMLNode, id: String) throws(EvaluationError)
        -> YAMLNode
    {
        let iam = try self.requireMapping(self.provider["iam"], "iam")
        self.omitKeys(of: iam, except: ["role"], as: "provider.iam.")
        let role = iam?.nonEmptyMember("role") ?? self.provider.nonEmptyMember("role")
        let isExisting = role?.text != nil || role?.call != nil
        let settings = isExisting ? nil : role
        let known = ["statements", "managedPolicies"]
        self.omitKeys(of: settings, except: known, as: "provider.iam.role.")
        let shared = settings?["statements"] ?? self.provider["iamRoleStatements"]
        if !self.ownRoleKeys.isEmpty, let own = function["iamRoleStatements"] {
            let inheritsByDefault = self.root["custom"]?[Self.ownRolePlugin]?["defaultInherit"]
            let inherits =
                try self.readFlag(function["iamRoleStatementsInherit"] ?? inheritsByDefault) == true
            let lists = [own, inherits ? shared : nil].compactMap { $0 }
            return self.addRole(id + "Role", statements: lists, managed: nil, at: own)
        }
        if let existing = function.nonEmptyMember("role") ?? (isExisting ? role : nil) {
            return Self.nameToCreate(existing).map { Self.makeARN(ofRole: $0, at: existing) }
                ?? existing
        }
        let managed = settings?["managedPolicies"] ?? self.provider["iamManagedPolicies"]
        let place = shared ?? managed ?? function
        let lists = shared.map { [$0] } ?? []
        return self.addRole(Self.sharedRoleID, statements: lists, managed: managed, at: place)
    }

    private static func makeARN(ofRole id: String, at node: YAMLNode) -> YAMLNode {
        node.makeMapping(members: ["Fn::GetAtt": node.makeScalar(id + ".Arn")])
    }

    /// Adds a role with a policy for each list of statements, and returns its ARN.
    private mutating func addRole(
        _ id: String,
        statements: [YAMLNode],
        managed: YAMLNode?,
        at node: YAMLNode
    ) -> YAMLNode {
        let policies = statements.map { list in
            let document = list.makeMapping(members: [
                "Version": list.makeScalar("2012-10-17"), "Statement": list,
            ])
            return list.makeMapping(members: ["PolicyDocument": document])
        }
        let properties = node.makeMapping(members: [
            "Policies": node.makeSequence(policies), "ManagedPolicyArns": managed,
        ])
        self.addResource(id, type: "AWS::IAM::Role", properties: properties)
        return Self.makeARN(ofRole: id, at: node)
    }
}
