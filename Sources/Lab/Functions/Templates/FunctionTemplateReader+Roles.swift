import ControlAPI
import JSON
import Primitives
import TableTemplates
import UserText

/// The roles and the policies of a service's templates.
struct PermissionIndex {
    typealias Resource = FunctionTemplateReader.Resource

    /// The roles by name; one that SAM adds has no resource.
    var roles: [String: Resource?] = [:]
    var managedPolicies: [String: Resource] = [:]
    /// The resources that add a policy to each role; under nil, those whose role is unknown.
    var attachments: [String?: [Resource]] = [:]
    var connectors: [Resource] = []
    /// The policies of each role that was read.
    var grants: [String: Grants] = [:]
}

/// The policies that a role has, reduced to the statements about tables and functions.
struct Grants {
    var documents: [JSONValue] = []
    /// False if some statement could not be read, so that no request can be judged.
    var isComplete = true

    static let unknown = Grants(isComplete: false)

    static func += (_ all: inout Grants, _ more: Grants) {
        all.documents += more.documents
        all.isComplete = all.isComplete && more.isComplete
    }
}

/// Collects the policies of a function's role from all the places that can hold one.
extension FunctionTemplateReader {
    static let roleType = "AWS::IAM::Role"
    static let managedPolicyType = "AWS::IAM::ManagedPolicy"
    private static let attachmentTypes = [
        managedPolicyType, "AWS::IAM::Policy", "AWS::IAM::RolePolicy", "aws_iam_policy_attachment",
    ]
    private static let connectorType = "AWS::Serverless::Connector"

    /// Returns the name of a role or a policy in a name or an ARN.
    static func lastName(in text: String) -> String {
        String(text.split(separator: "/").last ?? "")
    }

    func defineRole(_ id: String, named name: String, _ resource: Resource?) {
        // CloudFormation generates different names for equal logical IDs in two stacks.
        let isTaken = self.permissions.roles[name] != nil
        let name = isTaken ? "\(name)-\(self.current)" : name
        self.permissions.roles[name] = .some(resource)
        resource?.isUsed = false
        self.define(id, as: name)
        self.define(id + ".Arn", as: "arn:aws:iam::\(EmulatedAccount.id):role/\(name)")
    }

    func definePolicy(_ policy: Resource, named name: String) {
        let isTaken = self.permissions.managedPolicies[name] != nil
        let name = isTaken ? "\(name)-\(self.current)" : name
        self.permissions.managedPolicies[name] = policy
        for key in [policy.id, policy.id + ".PolicyArn"] {
            self.define(key, as: "arn:aws:iam::\(EmulatedAccount.id):policy/\(name)")
        }
    }

    func indexPermissions() {
        for resource in self.resources where Self.attachmentTypes.contains(resource.type) {
            self.current = resource.index
            resource.isUsed = false
            var roles = [resource["RoleName"]].compactMap { $0 }
            do { roles += try self.evaluate(resource["Roles"])?.elements ?? [] } catch {
                self.permissions.attachments[nil, default: []].append(resource)
            }
            for role in roles {
                let name = (try? self.text(of: role)).map(Self.lastName)
                self.permissions.attachments[name, default: []].append(resource)
            }
        }
        self.permissions.connectors = self.resources.filter { $0.type == Self.connectorType }
        for connector in self.permissions.connectors { connector.isUsed = false }
    }

    /// Returns nil if the function's permissions are not known, in which case the audit says why.
    func readRole(of function: Resource) -> GatewayAPI.CallerRole? {
        defer { self.current = function.index }
        var grants = self.readConnectors(of: function)
        let reference: String?
        do { reference = try self.text(of: function["Role"]) } catch {
            function["Policies"]?.dismiss()
            return nil
        }
        var name = reference.map(Self.lastName)
        if let name {
            // SAM uses its own policies only for the role that it adds.
            function["Policies"]?.dismiss()
            if self.permissions.roles[name] == nil {
                function["Role"]?.reject(because: "the templates do not define this role")
                return nil
            }
        } else if function.isSAM {
            let added = function.id + "Role"
            name = self.templates[function.index].findAttribute(added) ?? added
            grants += self.readPolicies(ofSAM: function["Policies"])
        }
        guard let name else { return nil }
        grants += self.readPolicies(ofRole: name)
        guard grants.isComplete else { return nil }
        return GatewayAPI.CallerRole {
            $0.name = name
            $0.policies = grants.documents.map(\.compactText)
        }
    }

    private func readPolicies(ofRole name: String) -> Grants {
        if let known = self.permissions.grants[name] { return known }
        var grants = Grants()
        if let role = self.permissions.roles[name] ?? nil {
            self.current = role.index
            role.isUsed = true
            grants += self.readEach(of: role["Policies"]) { (policy) throws(ValueError) in
                try self.readPolicyDocument(self.evaluate(policy)?["PolicyDocument"])
            }
            grants += self.readEach(of: role["ManagedPolicyArns"], self.readManagedPolicy)
        }
        for attachment in self.permissions.attachments[name] ?? [] {
            grants += self.readPolicy(in: attachment)
        }
        for attachment in self.permissions.attachments[nil] ?? [] {
            let doubtful = self.readPolicy(in: attachment)
            attachment.isUsed = !doubtful.isComplete || !doubtful.documents.isEmpty
            if attachment.isUsed == true { grants += .unknown }
        }
        self.permissions.grants[name] = grants
        return grants
    }

    /// Reads a resource that holds a policy, or that attaches one.
    func readPolicy(in resource: Resource) -> Grants {
        let former = self.current
        defer { self.current = former }
        self.current = resource.index
        resource.isUsed = true
        guard let arn = resource["PolicyArn"] else {
            return (try? self.readPolicyDocument(resource["PolicyDocument"])) ?? .unknown
        }
        return (try? self.readManagedPolicy(arn)) ?? .unknown
    }

    /// Reads the connectors that have a function as their source.
    private func readConnectors(of function: Resource) -> Grants {
        let embedded = function.value["Connectors"]?.entries.map(\.value) ?? []
        let separate = self.permissions.connectors.filter {
            $0.index == function.index && $0["Source"]?["Id"]?.text == function.id
        }
        var grants = Grants()
        for connector in embedded + separate.map(\.value) {
            do throws(ValueError) {
                grants += try self.readConnector(connector["Properties"])
                connector.dismiss()
            } catch {
                connector.reject(because: error.error.message)
                grants += .unknown
            }
        }
        return grants
    }
}
