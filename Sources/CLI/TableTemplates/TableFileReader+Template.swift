import JSON
import Topology
import YAML

/// Tables of a CloudFormation template, also as SAM and the CDK write them.
extension TableFileReader {
    private static let globalTable = "AWS::DynamoDB::GlobalTable"
    private static let simpleTable = "AWS::Serverless::SimpleTable"
    private static let tableTypes = ["AWS::DynamoDB::Table", globalTable, simpleTable]

    mutating func readTemplate(_ root: YAMLNode) {
        let resources = root["Resources"]?.entries ?? []
        for resource in resources {
            if resource.key.hasPrefix("Fn::ForEach") {
                self.note("line \(resource.line): skipped the resources of \(resource.key)")
            }
            guard let type = resource.value["Type"]?.text, Self.tableTypes.contains(type),
                self.isMade(resource)
            else { continue }
            self.readTable(resource, type, resources)
        }
        guard self.tables.isEmpty, self.faults.isEmpty else { return }
        let hasStacks = resources.contains {
            $0.value["Type"]?.text == "AWS::CloudFormation::Stack"
        }
        if hasStacks {
            self.report(
                root.line,
                "this template has no tables; pass the templates of its nested stacks"
            )
        }
    }

    /// Whether a resource's condition holds, or it has none.
    private mutating func isMade(_ resource: YAMLEntry) -> Bool {
        guard let condition = resource.value["Condition"], let name = condition.text else {
            return true
        }
        do throws(TemplateFunctions.Failure) {
            let isMade = try self.functions.holds(name, line: condition.line)
            if !isMade, Self.tableTypes.contains(resource.value["Type"]?.text ?? "") {
                self.note("skipped \(resource.key): condition \(name) is false")
            }
            return isMade
        } catch {
            self.refuse(error.line, error.message)
            return false
        }
    }

    private mutating func readTable(
        _ resource: YAMLEntry,
        _ type: String,
        _ resources: [YAMLEntry]
    ) {
        let id = resource.key
        let properties =
            resource.value["Properties"] ?? YAMLNode(line: resource.line, content: .mapping([]))
        var request = self.members(
            properties,
            as: MemberForm.table,
            of: id,
            ignoring: Self.passedOver.union(["Replicas", "PrimaryKey", "Tags"])
        )
        let place = self.tables.count
        defer { self.readConsistency(properties, ofTableAt: place) }
        if let name = self.settings.parameters[id] { request["TableName"] = .string(name) }
        if request["TableName"] == nil, properties["TableName"] == nil {
            request["TableName"] = .string(id)
            self.nameless.append(id)
        }
        switch type {
        case Self.globalTable: self.addGlobal(request, properties, resource.line)
        case Self.simpleTable:
            self.readPrimaryKey(properties["PrimaryKey"], into: &request)
            self.add(request, in: [], line: resource.line)
        default:
            request["Tags"] = self.optional(properties["Tags"], as: MemberForm.tags, of: "Tags")
            self.add(request, in: self.replicas(of: id, resources), line: resource.line)
        }
    }

    /// SAM's one key; a string called `id` if nothing is said.
    private mutating func readPrimaryKey(_ node: YAMLNode?, into request: inout JSONValue) {
        let forms: [String: MemberForm] = ["Name": .text, "Type": .text]
        let key = node.map { self.members($0, as: forms, of: "PrimaryKey") }
        let name = key?["Name"] ?? "id"
        let type = key?["Type"]?.string?.prefix(1) ?? "S"
        request["KeySchema"] = [["AttributeName": name, "KeyType": "HASH"]]
        request["AttributeDefinitions"] = [
            ["AttributeName": name, "AttributeType": .string(String(type))]
        ]
    }

    // MARK: Regions

    /// What is kept of a replica.
    private static let replica: [String: MemberForm] = [
        "Region": .text, "DeletionProtectionEnabled": .flag, "TableClass": .text,
        "GlobalSecondaryIndexes": .list(.members(["IndexName": .text])),
    ]

    private mutating func addGlobal(_ request: JSONValue, _ properties: YAMLNode, _ line: Int) {
        var request = request
        var places: [(region: String, line: Int)] = []
        var protected: [String] = []
        let replicas = properties["Replicas"].flatMap { self.value($0) }
        for node in replicas?.elements ?? [] {
            let replica = self.members(node, as: Self.replica, of: "Replicas", ignoring: ["Tags"])
            guard let region = replica["Region"]?.string else { continue }
            places.append((region, node.line))
            if replica["DeletionProtectionEnabled"]?.bool == true { protected.append(region) }
            guard request["Tags"] == nil else { continue }
            request["TableClass"] = replica["TableClass"]
            request["Tags"] = self.optional(node["Tags"], as: MemberForm.tags, of: "Tags")
        }
        // It is given as bounds for scaling, of which there is none here.
        request["BillingMode"] = "PAY_PER_REQUEST"
        self.add(request, in: places, protected: protected, line: line)
    }

    /// Where the CDK's older construct gives a table replicas, by resources of its own.
    private mutating func replicas(
        of id: String,
        _ resources: [YAMLEntry]
    ) -> [(region: String, line: Int)] {
        var places: [(region: String, line: Int)] = []
        for resource in resources where resource.value["Type"]?.text == "Custom::DynamoDBReplica" {
            let properties = resource.value["Properties"]
            guard properties?["TableName"]?["Ref"]?.text == id, self.isMade(resource),
                let node = properties?["Region"],
                let region = self.json(node, as: .text, of: "Region")?.string
            else { continue }
            places.append((region, resource.line))
        }
        guard !places.isEmpty else { return [] }
        // The template does not say where its stack is.
        let known = self.settings.regions
        let home = known.first { region in !places.contains { $0.region == region } }
        return [(home ?? known[0], places[0].line)] + places
    }
}
