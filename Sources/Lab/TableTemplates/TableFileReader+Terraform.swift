import JSON
import YAML

/// Reads tables, replicas and items from the output of `terraform show -json`, or a state file.
extension TableFileReader {
    private typealias Resource = TerraformFile.Resource

    mutating func readTerraform(_ root: YAMLNode) {
        self.isTemplate = true
        let file = TerraformFile(root)
        let resolver =
            TerraformResolver(file, at: self.path, region: "", overrides: self.functions.overrides)
        var (parts, copies) = ([Int: [Resource]](), Set<Int>())
        for resource in file.others where !self.isFull {
            let (type, values) = (resource.type, resource.values)
            if let attribute = TerraformStack.tablePartTypes[type] {
                let owners = self.findOwners(of: resource, by: attribute, in: file)
                if let first = owners.first { parts[first, default: []].append(resource) }
                // Version 2017.11.29 of global tables has a table resource in each region.
                if type == "aws_dynamodb_global_table" { copies.formUnion(owners.dropFirst()) }
            } else if type.hasPrefix("awscc_dynamodb_") {
                let reason = "the awscc provider is not supported; use aws_dynamodb_table"
                self.reportUnreadable(at: values, resource.address, reason: reason)
            } else if ["aws_cloudformation_stack", "aws_cloudformation_stack_set"].contains(type) {
                var reason: String? = "its template may have tables; pass that template as a file"
                if let body = values.nonEmptyMember("template_body") {
                    reason = Self.findTables(inBody: body)
                }
                if let reason {
                    self.reportUnreadable(
                        at: values,
                        resource.address,
                        reason: reason,
                        isExternal: true
                    )
                }
            } else if type.hasPrefix("aws_dynamodb_")
                || values["service_namespace"]?.text == "dynamodb"
            {
                self.addNote("skipped the \(type) resources")
            }
        }
        for (index, table) in file.tables.enumerated() where !self.isFull && !copies.contains(index)
        {
            self.readTerraformTable(table, parts: parts[index] ?? [], resolver: resolver)
        }
    }

    /// Returns the tables that a resource belongs to, or none after reporting why.
    private mutating func findOwners(
        of resource: Resource,
        by attribute: String,
        in file: TerraformFile
    ) -> [Int] {
        let key = "\(resource.address).\(attribute)"
        let reason: String
        if let name = self.functions.lookUpOverride(key)
            ?? resource.values.nonEmptyMember(attribute)?.text
        {
            let found = file.findTables(named: name)
            guard found.isEmpty else { return found }
            reason = "this file does not define its table \(name)"
        } else {
            let found = file.findTables(referencedBy: attribute, of: resource)
            if found.count == 1 { return found }
            reason =
                "its table's name is known only after apply; "
                + self.functions.missingValueHint(key)
        }
        self.reportUnreadable(at: resource.values, resource.address, reason: reason)
        return []
    }

    private mutating func readTerraformTable(
        _ resource: Resource,
        parts: [Resource],
        resolver: TerraformResolver
    ) {
        let (address, own) = (resource.address, resource.values)
        self.functions.used.insert(resolver.regionParameter(of: resource))
        let home = self.functions.lookUpOverride("AWS::Region") ?? resolver.region(of: resource)
        let replicas = self.collectReplicas(of: own, parts: parts, home: home, resolver: resolver)
        let values = own.settingMember("replica", to: own.makeSequence(replicas))
        var table = self.convertProperties(TerraformStack.translateTable(values), of: address)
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
            self.reportRemoteItems(at: values, "\(block) of \(address)")
        }
        for setting in resolver.file.findSettings(of: resource)
        where !TerraformStack.tableAttributes.contains(setting.key)
            && !HarmlessSettings.contains([setting.key], of: HarmlessSettings.tableType)
        {
            self.recordIgnoredMember(setting.key)
        }
        let listsHome = parts.contains { $0.type == "aws_dynamodb_global_table" }
        if let home = home
            ?? (table["Replicas"] == nil || listsHome ? nil : self.assumeHomeRegion(of: table))
        {
            self.addHomeRegion(home, in: &table)
        }
        Self.limitTagPropagation(in: &table, values: values)
        let index = self.tables.count
        self.addTable(table, at: values)
        let indexNames = table.arrayMember("GlobalSecondaryIndexes").map { $0["IndexName"]?.string }
        for part in parts where !self.isFull && index < self.tables.count {
            if part.type == "aws_dynamodb_table_item" {
                self.readTerraformItem(part, intoTable: index)
            } else if part.type == "aws_dynamodb_global_secondary_index",
                !indexNames.contains(part.values["index_name"]?.text)
            {
                let reason = "write it as a global_secondary_index block of \(address)"
                self.reportUnreadable(at: part.values, part.address, reason: reason)
            }
        }
    }

    /// Returns a table's `replica` blocks, and one for each replica in a separate resource.
    private mutating func collectReplicas(
        of table: YAMLNode,
        parts: [Resource],
        home: String?,
        resolver: TerraformResolver
    ) -> [YAMLNode] {
        var blocks = table["replica"]?.elements ?? []
        // A list of more than `elementsMax` blocks is rejected later.
        for part in parts where blocks.count <= Self.elementsMax {
            if part.type == "aws_dynamodb_global_table" {
                blocks = (part.values["replica"]?.elements ?? []).filter {
                    $0["region_name"]?.text != home
                }
            }
            guard part.type == "aws_dynamodb_table_replica" else { continue }
            let key = part.address + ".region"
            guard let region = self.functions.lookUpOverride(key) ?? resolver.region(of: part),
                region != home
            else {
                guard self.settings.chosen == nil else { continue }
                let reason =
                    "its region is unknown or the same as its table's; "
                    + self.functions.missingValueHint(key)
                self.reportUnreadable(at: part.values, part.address, reason: reason)
                continue
            }
            // A refreshed state lists the replica in its table too.
            let listed = blocks.first { $0["region_name"]?.text == region }?.entries ?? []
            blocks.removeAll { $0["region_name"]?.text == region }
            let block = part.values.makeMapping(entries: part.values.entries + listed)
            blocks.append(block.settingMember("region_name", to: block.makeScalar(region)))
        }
        return blocks
    }

    private mutating func readTerraformItem(_ resource: Resource, intoTable index: Int) {
        let (address, node) = (resource.address, resource.values["item"] ?? resource.values)
        let key = address + ".item"
        guard
            let text = self.functions.lookUpOverride(key)
                ?? resource.values.nonEmptyMember("item")?.text
        else {
            let reason =
                "its item is known only after apply; " + self.functions.missingValueHint(key)
            return self.reportUnreadable(at: node, address, reason: reason)
        }
        guard let item = try? JSONValue(parsing: Array(text.utf8)) else {
            let reason = #"its item is not valid JSON; write it like {"id": {"S": "a"}}"#
            return self.reportUnreadable(at: node, address, reason: reason)
        }
        self.addItem(item, toTable: index, label: address, at: node)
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
}

extension YAMLNode {
    /// Returns this mapping with one member added or replaced.
    fileprivate func settingMember(_ key: String, to value: YAMLNode) -> YAMLNode {
        let entry = YAMLEntry(key: key, line: value.line, column: value.column, value: value)
        return self.makeMapping(entries: self.entries.filter { $0.key != key } + [entry])
    }

    /// Returns a nested block, which Terraform writes as a list of at most one.
    func terraformBlock(named name: String) -> YAMLNode? { self[name]?.elements.first }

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
