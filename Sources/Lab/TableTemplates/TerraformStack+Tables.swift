import YAML

/// The CloudFormation form of a table, in which each value keeps its position in the JSON file.
extension TerraformStack {
    /// The resources that add to a table, each with the attribute that identifies the table.
    static let tablePartTypes = [
        "aws_dynamodb_table_replica": "global_table_arn", "aws_dynamodb_global_table": "name",
        "aws_dynamodb_table_item": "table_name",
        "aws_dynamodb_global_secondary_index": "table_name",
    ]

    /// The attributes that ``translateTable(_:)`` reads.
    static let tableAttributes: Set = [
        "attribute", "billing_mode", "deletion_protection_enabled", "global_secondary_index",
        "global_table_witness", "hash_key", "key_schema", "local_secondary_index",
        "on_demand_throughput", "point_in_time_recovery", "range_key", "read_capacity", "replica",
        "server_side_encryption", "stream_enabled", "stream_view_type", "table_class", "ttl",
        "warm_throughput", "write_capacity",
    ]

    /// Translates the attributes of an `aws_dynamodb_table`.
    static func translateTable(_ node: YAMLNode) -> YAMLNode {
        func list(_ name: String, _ translate: (YAMLNode) -> YAMLNode) -> YAMLNode {
            node.makeSequence((node[name]?.elements ?? []).map(translate))
        }
        let modes = node["replica"]?.elements.compactMap { $0.nonEmptyMember("consistency_mode") }
        // A state records the current warm throughput, whether or not it was configured.
        let isState = node.nonEmptyMember("arn") != nil
        return node.translating(
            ["TableName=name", "billing_mode", "table_class", "deletion_protection_enabled"],
            adding: [
                "AttributeDefinitions": list("attribute") {
                    $0.translating(["AttributeName=name", "AttributeType=type"])
                },
                "LocalSecondaryIndexes": list("local_secondary_index") {
                    $0.translatingIndex(hashKey: node.nonEmptyMember("hash_key"))
                },
                "GlobalSecondaryIndexes": list("global_secondary_index") {
                    $0.translatingIndex(hashKey: nil).addingCapacity(of: $0, isState: isState)
                },
                "KeySchema": node.translatingKeys(hashKey: nil),
                "StreamSpecification": node["stream_enabled"]?.text == "true"
                    ? node.translating(["stream_view_type"]) : nil,
                "TimeToLiveSpecification": node.terraformBlock(named: "ttl")?
                    .translating(["enabled", "attribute_name"]),
                "PointInTimeRecoverySpecification":
                    node.terraformBlock(named: "point_in_time_recovery")?
                    .translating(["PointInTimeRecoveryEnabled=enabled", "recovery_period_in_days"]),
                "SSESpecification": node.terraformBlock(named: "server_side_encryption")?
                    .translating(["enabled", "KMSMasterKeyId=kms_key_arn"]),
                "Tags": node.translatedTags,
                "Replicas": list("replica", self.translateReplica),
                "MultiRegionConsistency": modes?.first,
                "GlobalTableWitnesses": list("global_table_witness") {
                    $0.translating(["Region=region_name"])
                },
            ]
        ).addingCapacity(of: node, isState: isState)
    }

    /// Translates a replica, which inherits neither PITR nor deletion protection.
    private static func translateReplica(_ node: YAMLNode) -> YAMLNode {
        let off = node.makeScalar("false")
        return node.translating(
            [
                "Region=region_name", "KMSMasterKeyId=kms_key_arn",
                "TableClass=table_class_override",
            ],
            adding: [
                "Tags": node.translatedTags,
                "DeletionProtectionEnabled": node.nonEmptyMember("deletion_protection_enabled")
                    ?? off,
                "PointInTimeRecoverySpecification": node.makeMapping(members: [
                    "PointInTimeRecoveryEnabled": node.nonEmptyMember("point_in_time_recovery")
                        ?? off
                ]),
            ]
        )
    }
}

extension YAMLNode {
    /// Returns the attributes that each ``TerraformStack/Rule`` names, and then other properties.
    fileprivate func translating(
        _ rules: [String],
        adding others: KeyValuePairs<String, YAMLNode?> = [:]
    )
        -> YAMLNode
    {
        let entries = rules.map(TerraformStack.Rule.init).compactMap { rule -> YAMLEntry? in
            guard let value = self.nonEmptyMember(rule.attribute) else { return nil }
            // Terraform writes an unset amount as 0.
            guard value.text != "0" || rule.attribute.hasSuffix("name") else { return nil }
            return YAMLEntry(
                key: rule.property[0],
                line: value.line,
                column: value.column,
                value: value
            )
        }
        return self.makeMapping(entries: entries + self.makeMapping(members: others).entries)
    }

    fileprivate var translatedTags: YAMLNode? {
        (self.nonEmptyMember("tags_all") ?? self.nonEmptyMember("tags"))?.tagList
    }

    fileprivate func translatingKeys(hashKey: YAMLNode?) -> YAMLNode {
        if let schema = self["key_schema"]?.elements, !schema.isEmpty {
            return self.makeSequence(schema.map { $0.translating(["attribute_name", "key_type"]) })
        }
        return self.makeKeySchema(
            hash: hashKey ?? self.nonEmptyMember("hash_key"),
            range: self.nonEmptyMember("range_key")
        )
    }

    fileprivate func translatingIndex(hashKey: YAMLNode?) -> YAMLNode {
        self.translating(
            ["IndexName=name"],
            adding: [
                "KeySchema": self.translatingKeys(hashKey: hashKey),
                "Projection": self.translating(["projection_type", "non_key_attributes"]),
            ]
        )
    }

    /// Returns these properties with the capacity of a table's or an index's attributes.
    fileprivate func addingCapacity(of node: YAMLNode, isState: Bool) -> YAMLNode {
        let capacity = node.makeMapping(members: [
            "ProvisionedThroughput": node.translating([
                "ReadCapacityUnits=read_capacity", "WriteCapacityUnits=write_capacity",
            ]),
            "OnDemandThroughput": node.terraformBlock(named: "on_demand_throughput")?
                .translating(["max_read_request_units", "max_write_request_units"]),
            "WarmThroughput": (isState ? nil : node.terraformBlock(named: "warm_throughput"))?
                .translating(["read_units_per_second", "write_units_per_second"]),
        ])
        return self.makeMapping(entries: self.entries + capacity.entries)
    }
}
