import JSON
import YAML

/// Reads `aws_dynamodb_table` from the output of `terraform show -json`, or from a state file.
extension TableFileReader {
    mutating func readTerraform(_ root: YAMLNode) {
        let provider = Self.providerRegion(root)
        for (address, type, values) in Self.terraformResources(root) where !self.isFull {
            guard type == "aws_dynamodb_table" else {
                let isScaling = values["service_namespace"]?.text == "dynamodb"
                if type.hasPrefix("aws_dynamodb_") || isScaling {
                    self.addNote("skipped the \(type) resources")
                }
                continue
            }
            var table = self.convertProperties(Self.convertTerraformTable(values), of: address)
            if table["TableName"] == nil, self.functions.overrides[address] == nil {
                self.reportError(
                    at: values,
                    "the name of \(address) is known only after apply; "
                        + self.functions.missingValueHint(address)
                )
            }
            self.assignName(&table, id: address)
            for block in ["import_table", "restore_source_name", "restore_source_table_arn"]
            where values.nonEmptyMember(block)?.text != nil
                || values.terraformBlock(named: block) != nil
            {
                self.recordIgnoredMember(block)
            }
            let own =
                values.nonEmptyMember("region")?.text
                ?? TableCreationPlanBuilder.region(ofARN: values["arn"]?.text)
            let home = self.functions.lookUpOverride("AWS::Region") ?? own ?? provider
            if let home = home
                ?? (table["Replicas"] == nil ? nil : self.assumeHomeRegion(of: table))
            {
                self.addHomeRegion(home, in: &table)
            }
            Self.limitTagPropagation(in: &table, values: values)
            self.addTable(table, at: values)
        }
    }

    /// Gives the table's tags only to the replicas with `propagate_tags`.
    private static func limitTagPropagation(in table: inout JSONValue, values: YAMLNode) {
        let untagged = (values["replica"]?.elements ?? [])
            .filter { $0["propagate_tags"]?.text != "true" }.map { $0["region_name"]?.text }
        guard !untagged.isEmpty else { return }
        table["Replicas"] = .array(
            table.arrayMember("Replicas").map {
                untagged.contains($0.region) ? $0.addingMembers(["Tags": []]) : $0
            }
        )
    }

    /// Returns the managed resources of all modules.
    private static func terraformResources(_ root: YAMLNode) -> [(
        String, type: String, values: YAMLNode
    )] {
        var found: [(String, type: String, values: YAMLNode)] = []
        var modules = [(root["planned_values"] ?? root["values"])?["root_module"] ?? root]
        while let module = modules.popLast() {
            modules += (module["child_modules"]?.elements ?? []).reversed()
            for resource in module["resources"]?.elements ?? [] {
                guard resource["mode"]?.text != "data", let type = resource["type"]?.text else {
                    continue
                }
                let address = resource["address"]?.text ?? "\(type).\(resource["name"]?.text ?? "")"
                let instances = (resource["instances"]?.elements ?? []).filter {
                    $0["deposed"] == nil
                }
                let all =
                    resource["values"].map { [$0] } ?? instances.compactMap { $0["attributes"] }
                if resource["deposed_key"] == nil { found += all.map { (address, type, $0) } }
            }
        }
        return found
    }

    /// Returns the region of a plan's only AWS provider, if it is a constant or a variable.
    private static func providerRegion(_ root: YAMLNode) -> String? {
        let providers = (root["configuration"]?["provider_config"]?.entries ?? []).filter {
            $0.value["name"]?.text == "aws" && $0.value["expressions"] != nil
        }
        guard providers.count == 1, let region = providers[0].value["expressions"]?["region"] else {
            return nil
        }
        let references = region["references"]?.elements.compactMap(\.text) ?? []
        guard references.count == 1, references[0].hasPrefix("var.") else {
            return region["constant_value"]?.text
        }
        return root["variables"]?[String(references[0].dropFirst(4))]?["value"]?.text
    }

    /// Renames Terraform's attributes to CloudFormation's properties.
    private static func convertTerraformTable(_ node: YAMLNode) -> YAMLNode {
        func convertList(_ name: String, _ convert: (YAMLNode) -> YAMLNode) -> YAMLNode {
            node.makeSequence((node[name]?.elements ?? []).map(convert))
        }
        let modes = node["replica"]?.elements.compactMap { $0.nonEmptyMember("consistency_mode") }
        // A state records the current warm throughput, whether or not it was configured.
        let isState = node.nonEmptyMember("arn") != nil
        let tags = node.nonEmptyMember("tags_all") ?? node.nonEmptyMember("tags")
        let own = node.makeMapping(members: [
            "TableName": node.nonEmptyMember("name"),
            "BillingMode": node.nonEmptyMember("billing_mode"),
            "AttributeDefinitions": convertList("attribute") {
                $0.renamingMembers(["AttributeName": "name", "AttributeType": "type"])
            },
            "LocalSecondaryIndexes": convertList("local_secondary_index") {
                self.convertTerraformIndex($0, hashKey: node.nonEmptyMember("hash_key"))
            },
            "GlobalSecondaryIndexes": convertList("global_secondary_index") {
                $0.makeMapping(
                    entries: self.convertTerraformIndex($0).entries
                        + self.convertTerraformCapacity($0, isState: isState).entries
                )
            },
            "KeySchema": self.convertTerraformKeys(node, hashKey: nil),
            "StreamSpecification": node["stream_enabled"]?.text == "true"
                ? node.renamingMembers(["StreamViewType": "stream_view_type"]) : nil,
            "TimeToLiveSpecification": node.terraformBlock(named: "ttl")?
                .renamingMembers(["Enabled": "enabled", "AttributeName": "attribute_name"]),
            "PointInTimeRecoverySpecification": node.terraformBlock(
                named: "point_in_time_recovery"
            )?.renamingMembers([
                "PointInTimeRecoveryEnabled": "enabled",
                "RecoveryPeriodInDays": "recovery_period_in_days",
            ]),
            "SSESpecification": node.terraformBlock(named: "server_side_encryption")?
                .renamingMembers(["Enabled": "enabled", "KMSMasterKeyId": "kms_key_arn"]),
            "TableClass": node.nonEmptyMember("table_class"), "Tags": tags?.tagList,
            "DeletionProtectionEnabled": node.nonEmptyMember("deletion_protection_enabled"),
            "Replicas": convertList("replica", self.convertTerraformReplica),
            "MultiRegionConsistency": modes?.first,
            "GlobalTableWitnesses": convertList("global_table_witness") {
                $0.renamingMembers(["Region": "region_name"])
            },
        ])
        return node.makeMapping(
            entries: own.entries + self.convertTerraformCapacity(node, isState: isState).entries
        )
    }

    /// Converts a replica, which inherits neither PITR nor deletion protection.
    private static func convertTerraformReplica(_ node: YAMLNode) -> YAMLNode {
        let off = node.makeScalar("false")
        return node.makeMapping(members: [
            "Region": node.nonEmptyMember("region_name"),
            "KMSMasterKeyId": node.nonEmptyMember("kms_key_arn"),
            "DeletionProtectionEnabled": node.nonEmptyMember("deletion_protection_enabled") ?? off,
            "PointInTimeRecoverySpecification": node.makeMapping(members: [
                "PointInTimeRecoveryEnabled": node.nonEmptyMember("point_in_time_recovery") ?? off
            ]),
        ])
    }

    private static func convertTerraformKeys(_ node: YAMLNode, hashKey: YAMLNode?) -> YAMLNode {
        if let schema = node["key_schema"]?.elements, !schema.isEmpty {
            return node.makeSequence(
                schema.map {
                    $0.renamingMembers(["AttributeName": "attribute_name", "KeyType": "key_type"])
                }
            )
        }
        return node.makeKeySchema(
            hash: hashKey ?? node.nonEmptyMember("hash_key"),
            range: node.nonEmptyMember("range_key")
        )
    }

    private static func convertTerraformIndex(_ node: YAMLNode, hashKey: YAMLNode? = nil)
        -> YAMLNode
    {
        node.makeMapping(members: [
            "IndexName": node.nonEmptyMember("name"),
            "KeySchema": self.convertTerraformKeys(node, hashKey: hashKey),
            "Projection": node.renamingMembers([
                "ProjectionType": "projection_type", "NonKeyAttributes": "non_key_attributes",
            ]),
        ])
    }

    private static func convertTerraformCapacity(_ node: YAMLNode, isState: Bool) -> YAMLNode {
        node.makeMapping(members: [
            "ProvisionedThroughput": node.renamingMembers([
                "ReadCapacityUnits": "read_capacity", "WriteCapacityUnits": "write_capacity",
            ]),
            "OnDemandThroughput": node.terraformBlock(named: "on_demand_throughput")?
                .renamingMembers([
                    "MaxReadRequestUnits": "max_read_request_units",
                    "MaxWriteRequestUnits": "max_write_request_units",
                ]),
            "WarmThroughput": (isState ? nil : node.terraformBlock(named: "warm_throughput"))?
                .renamingMembers([
                    "ReadUnitsPerSecond": "read_units_per_second",
                    "WriteUnitsPerSecond": "write_units_per_second",
                ]),
        ])
    }
}

extension YAMLNode {
    /// Returns a nested block, which Terraform writes as a list of at most one.
    fileprivate func terraformBlock(named name: String) -> YAMLNode? { self[name]?.elements.first }

    /// Returns attributes under new names; Terraform writes an unset amount as 0.
    fileprivate func renamingMembers(_ names: KeyValuePairs<String, String>) -> YAMLNode {
        self.makeMapping(
            entries: names.compactMap { new, old in
                guard let value = self.nonEmptyMember(old),
                    value.text != "0" || old.hasSuffix("name")
                else {
                    return nil
                }
                return YAMLEntry(key: new, line: value.line, column: value.column, value: value)
            }
        )
    }

    /// Returns the `KeySchema` for the names of a partition key and a sort key.
    func makeKeySchema(hash: YAMLNode?, range: YAMLNode?) -> YAMLNode {
        self.makeSequence(
            [(hash, "HASH"), (range, "RANGE")].compactMap { (name: YAMLNode?, type: String) in
                guard let name else { return nil }
                return name.makeMapping(members: [
                    "AttributeName": name, "KeyType": self.makeScalar(type),
                ])
            }
        )
    }
}
