import YAML

/// Reads the tables of a NoSQL Workbench model.
extension TableFileReader {
    mutating func readWorkbench(_ model: YAMLNode) {
        for node in model.elements where !self.isFull {
            let name = node["TableName"]?.text ?? "the table"
            let facets = node["TableFacets"]?.elements ?? []
            if ([node] + facets).contains(where: { $0["TableData"]?.elements.isEmpty == false }) {
                self.addNote("the model's sample items are not loaded; see: atoll table import")
            }
            let table = self.convertProperties(Self.convertWorkbenchTable(node), of: name)
            self.addTable(table, at: node)
        }
    }

    /// Converts a table to CloudFormation's properties; its indexes take its capacity.
    private static func convertWorkbenchTable(_ node: YAMLNode) -> YAMLNode {
        let settings = node["ProvisionedCapacitySettings"]
        func convertScaling(_ direction: String) -> YAMLNode? {
            guard let own = settings?.nonEmptyMember("AutoScaling" + direction) else { return nil }
            let value = own.makeMapping(members: [
                "MinCapacity": own["ScalableTargetRequest"]?["MinCapacity"],
                "MaxCapacity": own["ScalableTargetRequest"]?["MaxCapacity"],
                "TargetTrackingScalingPolicyConfiguration": own["ScalingPolicyConfiguration"],
            ])
            return own.makeMapping(members: ["\(direction)CapacityAutoScalingSettings": value])
        }
        let capacity = node.makeMapping(members: [
            "ProvisionedThroughput": settings?["ProvisionedThroughput"],
            "ReadProvisionedThroughputSettings": convertScaling("Read"),
            "WriteProvisionedThroughputSettings": convertScaling("Write"),
        ])
        // The model has no `AttributeDefinitions`: each key carries its type.
        var (definitions, seen) = ([YAMLNode](), Set<[String?]>())
        func keys(_ owner: YAMLNode) -> YAMLNode {
            let keys = ["PartitionKey", "SortKey"].map {
                owner["KeyAttributes"]?.nonEmptyMember($0)
            }
            for case let key? in keys
            where seen.insert([key["AttributeName"]?.text, key["AttributeType"]?.text]).inserted {
                definitions.append(key)
            }
            return owner.makeKeySchema(
                hash: keys[0]?["AttributeName"],
                range: keys[1]?["AttributeName"]
            )
        }
        let schema = keys(node)
        let indexes = (node["GlobalSecondaryIndexes"]?.elements ?? []).map { index in
            let own = index.makeMapping(members: [
                "IndexName": index["IndexName"], "KeySchema": keys(index),
                "Projection": index["Projection"],
            ])
            return index.makeMapping(entries: own.entries + capacity.entries)
        }
        let own = node.makeMapping(members: [
            "TableName": node["TableName"], "BillingMode": node["BillingMode"], "KeySchema": schema,
            "AttributeDefinitions": node.makeSequence(definitions),
            "GlobalSecondaryIndexes": node.makeSequence(indexes),
        ])
        return node.makeMapping(entries: own.entries + capacity.entries)
    }
}
