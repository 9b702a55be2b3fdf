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
            let table = self.properties(Self.workbenchTable(node), of: name)
            self.add(table, at: node)
        }
    }

    /// Converts a table to CloudFormation's properties; its indexes take its capacity.
    private static func workbenchTable(_ node: YAMLNode) -> YAMLNode {
        let settings = node["ProvisionedCapacitySettings"]
        func scaling(_ direction: String) -> YAMLNode? {
            guard let own = settings?.member("AutoScaling" + direction) else { return nil }
            let value = own.with(members: [
                "MinCapacity": own["ScalableTargetRequest"]?["MinCapacity"],
                "MaxCapacity": own["ScalableTargetRequest"]?["MaxCapacity"],
                "TargetTrackingScalingPolicyConfiguration": own["ScalingPolicyConfiguration"],
            ])
            return own.with(members: ["\(direction)CapacityAutoScalingSettings": value])
        }
        let capacity = node.with(members: [
            "ProvisionedThroughput": settings?["ProvisionedThroughput"],
            "ReadProvisionedThroughputSettings": scaling("Read"),
            "WriteProvisionedThroughputSettings": scaling("Write"),
        ])
        // The model has no `AttributeDefinitions`: each key carries its type.
        var (definitions, seen) = ([YAMLNode](), Set<[String?]>())
        func keys(_ owner: YAMLNode) -> YAMLNode {
            let keys = ["PartitionKey", "SortKey"].map { owner["KeyAttributes"]?.member($0) }
            for case let key? in keys
            where seen.insert([key["AttributeName"]?.text, key["AttributeType"]?.text]).inserted {
                definitions.append(key)
            }
            return owner.keySchema(keys[0]?["AttributeName"], keys[1]?["AttributeName"])
        }
        let schema = keys(node)
        let indexes = (node["GlobalSecondaryIndexes"]?.elements ?? []).map { index in
            let own = index.with(members: [
                "IndexName": index["IndexName"], "KeySchema": keys(index),
                "Projection": index["Projection"],
            ])
            return index.with(entries: own.entries + capacity.entries)
        }
        let own = node.with(members: [
            "TableName": node["TableName"], "BillingMode": node["BillingMode"], "KeySchema": schema,
            "AttributeDefinitions": node.with(definitions),
            "GlobalSecondaryIndexes": node.with(indexes),
        ])
        return node.with(entries: own.entries + capacity.entries)
    }
}
