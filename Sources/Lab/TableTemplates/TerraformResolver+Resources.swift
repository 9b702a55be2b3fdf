import Primitives
import YAML

/// Gives resources their regions, and the names, ARNs and IDs that they would have after apply.
extension TerraformResolver {
    /// The private-use character on both sides of a reference inside a text.
    static let referenceMark: Character = "\u{F8F0}"

    private static let namedTypes: [String: (key: String, service: String, prefix: String)] = [
        "aws_dynamodb_table": ("name", "dynamodb", "table/"),
        "aws_lambda_function": ("function_name", "lambda", "function:"),
        "aws_sqs_queue": ("name", "sqs", ""), "aws_sns_topic": ("name", "sns", ""),
        "aws_s3_bucket": ("bucket", "s3", ""),
        "aws_cloudwatch_event_bus": ("name", "events", "event-bus/"),
        "aws_cloudwatch_event_rule": ("name", "events", "rule/"),
        "aws_scheduler_schedule": ("name", "scheduler", "schedule/default/"),
        "aws_secretsmanager_secret": ("name", "secretsmanager", "secret:"),
        "aws_ssm_parameter": ("name", "ssm", "parameter/"),
        "aws_iam_role": ("name", "iam", "role/"), "aws_iam_policy": ("name", "iam", "policy/"),
    ]
    /// The attributes whose value is the `Ref` of the translated resource.
    private static let referenceAttributes: [String: Set<String>] = [
        "aws_sqs_queue": ["id", "url"], "aws_sns_topic": ["id", "arn"],
        "aws_secretsmanager_secret": ["id", "arn"], "aws_lambda_layer_version": ["id", "arn"],
        "aws_api_gateway_rest_api": ["id"], "aws_api_gateway_resource": ["id"],
        "aws_apigatewayv2_api": ["id"], "aws_apigatewayv2_integration": ["id"],
    ]
    /// The attributes that name a resource in the same region as their own.
    private static let parentAttributes = [
        "rest_api_id", "api_id", "function_arn", "function_name", "queue_url", "secret_id", "rule",
        "bucket",
    ]

    /// Returns a text that stands for CloudFormation's `Ref` of a name, also inside other texts.
    func makeReference(_ name: String) -> String {
        if self.references.indexes[name] == nil {
            self.references.indexes[name] = self.references.names.count
            self.references.names.append(name)
        }
        return "\(Self.referenceMark)\(self.references.indexes[name] ?? 0)\(Self.referenceMark)"
    }

    /// Returns a value's text, unless that contains a reference.
    func knownText(_ value: Value) -> String? {
        value.text.flatMap { $0.contains(Self.referenceMark) ? nil : $0 }
    }

    func indexIdentifiers() {
        for resource in self.file.tables + self.file.others
        where Self.namedTypes[resource.type] != nil
            || Self.referenceAttributes[resource.type] != nil
        {
            for attribute in ["id", "arn", "root_resource_id"] {
                guard let text = resource.values.nonEmptyMember(attribute)?.text else { continue }
                self.identifiers[text, default: []].append((resource, attribute))
            }
        }
    }

    /// Replaces the URL of a queue or the ARN of a topic that a plan builds from an account's ID.
    private func localizeAddress(_ text: String) -> String? {
        let parts = text.split { ":/".contains($0) }
        let isQueue = parts.count == 4 && parts[1] == "sqs.\(self.region).amazonaws.com"
        let isTopic = parts.count == 6 && parts[2] == "sns" && parts[3] == self.region
        guard isQueue || isTopic, let name = parts.last.map(String.init) else { return nil }
        let found = self.file.others.first {
            $0.type == (isQueue ? "aws_sqs_queue" : "aws_sns_topic") && self.name(of: $0) == name
                && self.region(of: $0) == self.region
        }
        return found.map { self.makeReference($0.id) }
    }

    /// Replaces an ID, an ARN or a URL from a state with the one that its resource has here.
    func localize(_ text: String, isLink: Bool) -> String {
        guard isLink || text.hasPrefix("arn:") || text.hasPrefix("http") else { return text }
        guard let found = self.identifiers[text],
            let match = found.first(where: { self.region(of: $0.resource) == self.region })
                ?? found.first
        else { return self.localizeAddress(text) ?? text }
        return self.attribute(match.attribute, of: match.resource, isLink: true).text ?? text
    }

    // MARK: Regions

    /// Returns the name of the parameter that gives a resource its region.
    func regionParameter(of resource: Resource) -> String {
        (self.file.providerKey(of: resource) ?? resource.id) + ".region"
    }

    func region(of resource: Resource) -> String? {
        if let known = self.regions[resource.id] { return known }
        // This entry ends a circle of parents.
        self.regions[resource.id] = .some(nil)
        let region =
            self.file.ownRegion(of: resource) ?? self.overrides[self.regionParameter(of: resource)]
            ?? self.findProviderRegion(of: resource) ?? self.findParentRegion(of: resource)
        self.regions[resource.id] = region
        return region
    }

    private func findProviderRegion(of resource: Resource) -> String? {
        guard let provider = self.file.provider(of: resource),
            let planned = provider["expressions"]?["region"]
        else { return nil }
        if let constant = planned["constant_value"] { return constant.text }
        let module = provider["module_address"]?.text.map(Address.init) ?? Address()
        let scope = Scope(module: module, isLink: true)
        let path = TerraformSources.regionPath(ofProvider: provider["alias"]?.text ?? "")
        if let source = self.sources.findExpression(path, in: module.names),
            let region = self.knownText(self.evaluate(source, in: scope))
        {
            return region
        }
        let values = self.evaluateReferences(of: planned, in: scope)
        // The variable may only be a part of the expression, such as its condition.
        guard values.count == 1, let text = self.knownText(values[0]),
            text.last?.isNumber == true, text.split(separator: "-").count >= 3
        else { return nil }
        return text
    }

    /// Before version 6 of the provider, a state has regions only in ARNs.
    private func findParentRegion(of resource: Resource) -> String? {
        let module = Address(resource.id).module
        for name in Self.parentAttributes {
            let all = (self.identifiers[resource.values[name]?.text ?? ""] ?? []).map(\.resource)
            let near = all.filter { Address($0.id).module == module }
            let regions = Set((near.isEmpty ? all : near).compactMap(self.file.ownRegion))
            if regions.count == 1 { return regions.first }
        }
        guard let bus = resource.values["event_bus_name"]?.text,
            let rule = resource.values["rule"]?.text,
            let found = self.identifiers[bus + "/" + rule]?.map(\.resource)
                .filter({ Address($0.id).module == module }), found.count == 1
        else { return nil }
        return self.file.ownRegion(of: found[0])
    }

    // MARK: Attributes

    /// Returns a resource's name; one that is chosen during apply is made from the address.
    func name(of resource: Resource) -> String? {
        guard let key = Self.namedTypes[resource.type]?.key else { return nil }
        if resource.type == "aws_dynamodb_table", let name = self.overrides[resource.address] {
            return name
        }
        if let name = resource.values.nonEmptyMember(key)?.text { return name }
        let address = Address(resource.id)
        guard !address.isData else {
            return self.knownText(self.argument([key], of: resource, isLink: false))
        }
        let words = zip(address.names, address.keys).flatMap { [$0, $1] }
            .filter { !["", "module", resource.type].contains($0) }
        let name = words.joined(separator: "-").lowercased().map {
            $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-"
        }
        let isFIFO = ["fifo_queue", "fifo_topic"].contains { resource.values[$0]?.text == "true" }
        return String(name.suffix(58).drop { $0 == "-" }) + (isFIFO ? ".fifo" : "")
    }

    func attribute(_ name: String, of resource: Resource, isLink: Bool) -> Value {
        self.limit {
            if let value = self.computeAttribute(name, of: resource) { return value }
            let value = self.argument([name], of: resource, isLink: isLink)
            guard case .null = value, resource.values[name] == nil else { return value }
            return .text(self.makeReference("\(resource.id).\(name)"))
        }
    }

    private func computeAttribute(_ attribute: String, of resource: Resource) -> Value? {
        let (type, region) = (resource.type, self.region(of: resource))
        let isManaged = !Address(resource.id).isData
        if isManaged, region == self.region {
            if Self.referenceAttributes[type]?.contains(attribute) == true {
                return .text(self.makeReference(resource.id))
            }
            if attribute == "root_resource_id" {
                return .text(self.makeReference(resource.id + ".RootResourceId"))
            }
        }
        if type == "aws_iam_policy_document", attribute.hasSuffix("json"),
            resource.values[attribute]?.text == nil
        {
            return self.encodePolicyDocument(resource)
        }
        if type == "aws_lambda_alias", attribute.hasSuffix("arn") {
            return self.argument(["function_name"], of: resource, isLink: true)
        }
        if type == "aws_dynamodb_table_replica", attribute == "arn", let region,
            let arn = self.argument(["global_table_arn"], of: resource, isLink: true).text
        {
            let table = arn.split(separator: "/").dropFirst().first ?? ""
            return .text("arn:aws:dynamodb:\(region):\(EmulatedAccount.id):table/\(table)")
        }
        guard let kind = Self.namedTypes[type], let name = self.name(of: resource) else {
            return nil
        }
        let hasOwnID = Self.referenceAttributes[type] != nil
        if attribute == kind.key || attribute == "id" && !hasOwnID { return .text(name) }
        guard let region = kind.service == "iam" ? "" : region else { return nil }
        func makeARN(in region: String) -> String {
            let place = type == "aws_s3_bucket" ? ":" : "\(region):\(EmulatedAccount.id)"
            return "arn:aws:\(kind.service):\(place):\(kind.prefix)\(name.drop { $0 == "/" })"
        }
        let arn = makeARN(in: region)
        switch (type, attribute) {
        case ("aws_lambda_function", _) where attribute.hasSuffix("arn"):
            // Functions are found by name, and this region may have one of the same name.
            guard region == self.region else {
                return .text(self.makeReference("\(resource.id).\(attribute)"))
            }
            let path = "arn:aws:apigateway:\(region):lambda:path/2015-03-31/functions/"
            return .text(attribute.hasSuffix("invoke_arn") ? path + arn + "/invocations" : arn)
        case ("aws_sqs_queue", "id"), ("aws_sqs_queue", "url"):
            return .text("https://sqs.\(region).amazonaws.com/\(EmulatedAccount.id)/\(name)")
        case ("aws_dynamodb_table", "stream_arn"): return .text(arn + "/stream/1")
        case ("aws_dynamodb_table", "replica"):
            guard case .list(let replicas) = self.argument(["replica"], of: resource, isLink: false)
            else { return nil }
            return .list(
                replicas.map { replica in
                    guard case .map(var members) = replica,
                        let region = members["region_name"]?.text
                    else { return .unknown }
                    members["arn"] = .text(makeARN(in: region))
                    members["stream_arn"] = .text(makeARN(in: region) + "/stream/1")
                    return .map(members)
                }
            )
        case (_, "arn"), (_, "id"): return .text(arn)
        default: return nil
        }
    }
}
