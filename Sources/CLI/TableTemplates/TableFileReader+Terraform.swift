import JSON
import YAML

/// Reads `aws_dynamodb_table` from the output of `terraform show -json`, or from a state file.
extension TableFileReader {
    mutating func readTerraform(_ root: YAMLNode) {
        let provider = Self.providerRegion(root)
        for (address, type, values) in Self.resources(root) where !self.isFull {
            guard type == "aws_dynamodb_table" else {
                let isScaling = values["service_namespace"]?.text == "dynamodb"
                if type.hasPrefix("aws_dynamodb_") || isScaling {
                    self.addNote("skipped the \(type) resources")
                }
                continue
            }
            var table = self.properties(Self.table(values), of: address)
            if table["TableName"] == nil, self.functions.given[address] == nil {
                self.report(
                    values,
                    "the name of \(address) is known only after apply; "
                        + self.functions.missingValueHint(address)
                )
            }
            self.assignName(&table, id: address)
            for block in ["import_table", "restore_source_name", "restore_source_table_arn"]
            where values.member(block)?.text != nil || values.block(block) != nil {
                self.recordIgnored(block)
            }
            let own =
                values.member("region")?.text ?? TableBuilder.region(ofARN: values["arn"]?.text)
            let home = self.functions.lookUpOverride("AWS::Region") ?? own ?? provider
            if let home = home ?? (table["Replicas"] == nil ? nil : self.assumeHome(of: table)) {
                self.addHomeRegion(home, in: &table)
            }
            Self.withholdTags(from: &table, values)
            self.add(table, at: values)
        }
    }

    /// Gives the table's tags only to the replicas with `propagate_tags`.
    private static func withholdTags(from table: inout JSONValue, _ values: YAMLNode) {
        let untagged = (values["replica"]?.elements ?? [])
            .filter { $0["propagate_tags"]?.text != "true" }.map { $0["region_name"]?.text }
        guard !untagged.isEmpty else { return }
        table["Replicas"] = .array(
            table.list("Replicas").map {
                untagged.contains($0.region) ? $0.adding(["Tags": []]) : $0
            }
        )
    }

    /// Returns the managed resources of all modules.
    private static func resources(_ root: YAMLNode) -> [(String, type: String, values: YAMLNode)] {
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
    private static func table(_ node: YAMLNode) -> YAMLNode {
        func list(_ name: String, _ convert: (YAMLNode) -> YAMLNode) -> YAMLNode {
            node.with((node[name]?.elements ?? []).map(convert))
        }
        let modes = node["replica"]?.elements.compactMap { $0.member("consistency_mode") }
        // A state records the current warm throughput, whether or not it was configured.
        let isState = node.member("arn") != nil
        let tags = node.member("tags_all") ?? node.member("tags")
        let own = node.with(members: [
            "TableName": node.member("name"), "BillingMode": node.member("billing_mode"),
            "AttributeDefinitions": list("attribute") {
                $0.renamed(["AttributeName": "name", "AttributeType": "type"])
            },
            "LocalSecondaryIndexes": list("local_secondary_index") {
                self.index($0, hashKey: node.member("hash_key"))
            },
            "GlobalSecondaryIndexes": list("global_secondary_index") {
                $0.with(entries: self.index($0).entries + self.capacity($0, isState).entries)
            },
            "KeySchema": self.keys(node, hashKey: nil),
            "StreamSpecification": node["stream_enabled"]?.text == "true"
                ? node.renamed(["StreamViewType": "stream_view_type"]) : nil,
            "TimeToLiveSpecification": node.block("ttl")?
                .renamed(["Enabled": "enabled", "AttributeName": "attribute_name"]),
            "PointInTimeRecoverySpecification": node.block("point_in_time_recovery")?.renamed([
                "PointInTimeRecoveryEnabled": "enabled",
                "RecoveryPeriodInDays": "recovery_period_in_days",
            ]),
            "SSESpecification": node.block("server_side_encryption")?
                .renamed(["Enabled": "enabled", "KMSMasterKeyId": "kms_key_arn"]),
            "TableClass": node.member("table_class"), "Tags": tags?.tagList,
            "DeletionProtectionEnabled": node.member("deletion_protection_enabled"),
            "Replicas": list("replica", self.replica), "MultiRegionConsistency": modes?.first,
            "GlobalTableWitnesses": list("global_table_witness") {
                $0.renamed(["Region": "region_name"])
            },
        ])
        return node.with(entries: own.entries + self.capacity(node, isState).entries)
    }

    /// Converts a replica, which inherits neither PITR nor deletion protection.
    private static func replica(_ node: YAMLNode) -> YAMLNode {
        let off = node.with("false")
        return node.with(members: [
            "Region": node.member("region_name"), "KMSMasterKeyId": node.member("kms_key_arn"),
            "DeletionProtectionEnabled": node.member("deletion_protection_enabled") ?? off,
            "PointInTimeRecoverySpecification": node.with(members: [
                "PointInTimeRecoveryEnabled": node.member("point_in_time_recovery") ?? off
            ]),
        ])
    }

    private static func keys(_ node: YAMLNode, hashKey: YAMLNode?) -> YAMLNode {
        if let schema = node["key_schema"]?.elements, !schema.isEmpty {
            return node.with(
                schema.map {
                    $0.renamed(["AttributeName": "attribute_name", "KeyType": "key_type"])
                }
            )
        }
        return node.keySchema(hashKey ?? node.member("hash_key"), node.member("range_key"))
    }

    private static func index(_ node: YAMLNode, hashKey: YAMLNode? = nil) -> YAMLNode {
        node.with(members: [
            "IndexName": node.member("name"), "KeySchema": self.keys(node, hashKey: hashKey),
            "Projection": node.renamed([
                "ProjectionType": "projection_type", "NonKeyAttributes": "non_key_attributes",
            ]),
        ])
    }

    private static func capacity(_ node: YAMLNode, _ isState: Bool) -> YAMLNode {
        node.with(members: [
            "ProvisionedThroughput": node.renamed([
                "ReadCapacityUnits": "read_capacity", "WriteCapacityUnits": "write_capacity",
            ]),
            "OnDemandThroughput": node.block("on_demand_throughput")?.renamed([
                "MaxReadRequestUnits": "max_read_request_units",
                "MaxWriteRequestUnits": "max_write_request_units",
            ]),
            "WarmThroughput": (isState ? nil : node.block("warm_throughput"))?.renamed([
                "ReadUnitsPerSecond": "read_units_per_second",
                "WriteUnitsPerSecond": "write_units_per_second",
            ]),
        ])
    }
}

extension YAMLNode {
    /// Returns a nested block, which Terraform writes as a list of at most one.
    fileprivate func block(_ name: String) -> YAMLNode? { self[name]?.elements.first }

    /// Returns attributes under new names; Terraform writes an unset amount as 0.
    fileprivate func renamed(_ names: KeyValuePairs<String, String>) -> YAMLNode {
        self.with(
            entries: names.compactMap { new, old in
                guard let value = self.member(old), value.text != "0" || old.hasSuffix("name")
                else {
                    return nil
                }
                return YAMLEntry(key: new, line: value.line, column: value.column, value: value)
            }
        )
    }

    /// Returns the `KeySchema` for the names of a partition key and a sort key.
    func keySchema(_ hash: YAMLNode?, _ range: YAMLNode?) -> YAMLNode {
        self.with(
            [(hash, "HASH"), (range, "RANGE")].compactMap { (name: YAMLNode?, type: String) in
                guard let name else { return nil }
                return name.with(members: ["AttributeName": name, "KeyType": self.with(type)])
            }
        )
    }
}
