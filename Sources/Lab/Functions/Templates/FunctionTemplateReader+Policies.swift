import IAMPolicy
import JSON
import Primitives
import TableTemplates
import UserText
import YAML

/// Reads one policy in any of its spellings, and keeps the statements that Atoll judges.
///
/// A statement about another service is dismissed unread, because its ARNs are often unknown here.
extension FunctionTemplateReader {
    /// Reads each element of a list, or a single value; one that fails makes the result incomplete.
    func readEach(of list: TemplateValue?, _ read: (TemplateValue) throws(ValueError) -> Grants)
        -> Grants
    {
        guard let list else { return Grants() }
        let evaluated: TemplateValue?
        do { evaluated = try self.evaluate(list) } catch { return .unknown }
        guard let evaluated else { return Grants() }
        let isList = evaluated.node.text == nil && !evaluated.isMapping
        var grants = Grants()
        for element in isList ? evaluated.elements : [list] {
            do { grants += try read(element) } catch {
                element.reject(because: error.error.message)
                grants += .unknown
            }
        }
        return grants
    }

    func readPolicyDocument(_ node: TemplateValue?) throws(ValueError) -> Grants {
        guard let node, let document = try self.evaluate(node) else { return Grants() }
        guard document.isMapping else { throw self.makeError(at: node, "it is no policy document") }
        document["Id"]?.dismiss()
        let version = try self.text(of: document["Version"])
        return self.readEach(of: document["Statement"]) { (statement) throws(ValueError) in
            try self.readStatement(statement, version: version)
        }
    }

    private func readStatement(_ node: TemplateValue, version: String?) throws(ValueError) -> Grants
    {
        guard let statement = try self.evaluate(node) else { return Grants() }
        let written = try self.json(of: statement["Action"])
        let actions = (written?.array ?? [written ?? "*"]).compactMap { $0.string?.lowercased() }
        if actions.contains(where: Self.assumesRole) {
            throw self.makeError(at: node, "the function may assume another role")
        }
        guard actions.contains(where: Self.isJudged) else {
            node.dismiss()
            return Grants()
        }
        var members = try self.json(of: statement) ?? [:]
        members["Sid"] = nil
        for key in ["Resource", "NotResource"] {
            guard let value = members[key] else { continue }
            guard !value.compactText.contains("#{") else {
                throw self.makeError(at: node, "a plugin would replace #{…} in its ARN")
            }
            let arns = (value.array ?? [value]).map { $0.string.map(Self.replacingAccount) ?? $0 }
            members[key] = .array(arns)
        }
        var document: JSONValue = ["Statement": [members]]
        document["Version"] = version.map(JSONValue.string)
        do { _ = try Policy(document, name: "", kind: .identity) } catch {
            throw self.makeError(at: node, "the statement is invalid: " + error.message)
        }
        return Grants(documents: [document])
    }

    /// Returns whether a pattern in lower case may match an action on items, or an invocation.
    private static func isJudged(_ action: String) -> Bool {
        guard !AWSPolicies.streamActions.contains(where: { $0.lowercased() == action }) else {
            return false
        }
        let start = action.prefix { $0 != "*" && $0 != "?" }
        return start.hasPrefix("dynamodb:") || "dynamodb:".hasPrefix(start)
            || AWSPolicies.invokeAction.lowercased().hasPrefix(start)
    }

    private static func assumesRole(_ action: String) -> Bool {
        action.hasPrefix("sts:")
            && "sts:assumerole".hasPrefix(action.prefix { $0 != "*" && $0 != "?" })
    }

    /// Gives an ARN the one account that exists here.
    private static func replacingAccount(in arn: String) -> JSONValue {
        var parts = arn.split(separator: ":", omittingEmptySubsequences: false)
        if parts.count > 5, !parts[4].isEmpty, parts[4].allSatisfy(\.isNumber) {
            parts[4] = "\(EmulatedAccount.id)"
        }
        return .string(parts.joined(separator: ":"))
    }

    private static func allow(_ actions: [String], on arns: [String]) -> Grants {
        guard !actions.isEmpty else { return Grants() }
        let statement: JSONValue = [
            "Effect": "Allow", "Action": .array(actions.map { .string($0) }),
            "Resource": .array(arns.map(Self.replacingAccount)),
        ]
        return Grants(documents: [["Statement": [statement]]])
    }

    /// Reads the name or the ARN of a policy of the templates, or of AWS.
    func readManagedPolicy(_ node: TemplateValue) throws(ValueError) -> Grants {
        guard let name = try self.text(of: node).map(Self.lastName) else { return Grants() }
        if let policy = self.permissions.managedPolicies[name] {
            return self.readPolicy(in: policy)
        }
        guard let actions = AWSPolicies.actions(ofManagedPolicy: name) else {
            throw self.makeError(at: node, "Atoll does not know the policy \(name)")
        }
        return Self.allow(actions, on: ["*"])
    }

    /// Reads the `Policies` of a SAM function.
    func readPolicies(ofSAM policies: TemplateValue?) -> Grants {
        self.readEach(of: policies) { (node) throws(ValueError) in
            guard let policy = try self.evaluate(node) else { return Grants() }
            guard let template = policy.entries.first else {
                return try self.readManagedPolicy(node)
            }
            guard policy["Statement"] == nil else { return try self.readPolicyDocument(node) }
            return try self.readPolicyTemplate(template)
        }
    }

    private func readPolicyTemplate(_ template: TemplateValue.Member) throws(ValueError) -> Grants {
        let place = "\(self.region):\(EmulatedAccount.id)"
        func parameter(_ key: String) throws(ValueError) -> String {
            try self.text(of: self.evaluate(template.value)?[key]) ?? ""
        }
        if let actions = AWSPolicies.tableTemplates[template.key] {
            let arn = "arn:aws:dynamodb:\(place):table/\(try parameter("TableName"))"
            return Self.allow(actions, on: [arn, arn + "/index/*"])
        }
        if template.key == "LambdaInvokePolicy" {
            let arn = "arn:aws:lambda:\(place):function:\(try parameter("FunctionName"))*"
            return Self.allow([AWSPolicies.invokeAction], on: [arn])
        }
        guard !template.key.hasPrefix("DynamoDB") || template.key == "DynamoDBStreamReadPolicy"
        else {
            throw self.makeError(at: template.value, "Atoll does not know \(template.key)")
        }
        template.value.dismiss()
        return Grants()
    }

    /// Reads the properties of a SAM connector whose source is a function.
    func readConnector(_ properties: TemplateValue?) throws(ValueError) -> Grants {
        let permissions = try self.json(of: properties?["Permissions"])?.array ?? []
        guard let written = try self.evaluate(properties?["Destination"]) else { return Grants() }
        var grants = Grants()
        for destination in written.isMapping ? [written] : written.elements {
            var arn = try self.text(of: destination["Arn"])
            if let id = try self.text(of: destination["Id"]) {
                arn = self.templates[self.current].findAttribute(id + ".Arn")
            }
            guard let arn else { continue }
            if arn.contains(":dynamodb:") {
                let actions = permissions.flatMap {
                    AWSPolicies.tableConnectors[$0.string ?? ""] ?? []
                }
                grants += Self.allow(actions, on: [arn, arn + "/index/*"])
            } else if arn.contains(":function:"), permissions.contains("Write") {
                grants += Self.allow([AWSPolicies.invokeAction], on: [arn])
            }
        }
        return grants
    }
}
