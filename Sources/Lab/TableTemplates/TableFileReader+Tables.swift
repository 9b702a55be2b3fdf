import DynamoAPI
import JSON
import YAML

/// Checks a converted table and chooses its regions.
extension TableFileReader {
    /// DynamoDB's quota for one region.
    private static let tablesMax = 2_500

    /// Converts the properties of one table.
    mutating func convertProperties(_ node: YAMLNode?, of name: String) -> JSONValue {
        self.convertToJSON(node, as: .members(TemplateMemberType.table), of: name) ?? [:]
    }

    /// Names a table from `--parameter ID=NAME`, or by its ID if it has no name.
    ///
    /// `deployed` is the name that the stack's functions get.
    mutating func assignName(_ table: inout JSONValue, id: String, deployed: String? = nil) {
        let own = self.functions.lookUpOverride(id).map(JSONValue.string) ?? table["TableName"]
        table["TableName"] = deployed.map(JSONValue.string) ?? own ?? .string(id)
        if own == nil, deployed ?? id == id { self.nameless.append(id) }
    }

    /// Adds a table that only one region's stack creates.
    mutating func addTable(_ table: JSONValue, ofRegion region: String, at node: YAMLNode) {
        var table = table
        let count = self.tables.count
        if self.settings.replicaPolicy != .always { self.addHomeRegion(region, in: &table) }
        self.addTable(table, at: node)
        guard self.tables.count > count, self.settings.replicaPolicy == .auto else { return }
        self.tables[count].staysRegional = true
        let name = self.tables[count].name
        self.addNote("\(name) is only in \(region); to replicate it: --add-replicas always")
    }

    /// Adds the table's own region to its replicas; the table's settings apply there.
    func addHomeRegion(_ home: String, in table: inout JSONValue) {
        let replicas = table.arrayMember("Replicas")
        guard !replicas.contains(where: { $0.region == home }) else { return }
        table["Replicas"] = .array([["Region": .string(home)]] + replicas)
    }

    /// Returns a region for a table that lists only its other replicas, and notes the assumption.
    mutating func assumeHomeRegion(of table: JSONValue) -> String {
        let (known, taken) = (self.settings.regions, table.arrayMember("Replicas").map(\.region))
        let home = known.first { !taken.contains($0) } ?? known[0]
        self.assumedRegion = self.assumedRegion ?? home
        if self.settings.chosen == nil {
            self.addNote(
                "assuming the region \(home)"
                    + self.parameterOverrideHint(name: "AWS::Region", value: "REGION")
            )
        }
        return home
    }

    /// The likely region of a stack with both global and regional tables; nil for any other file.
    ///
    /// CloudFormation requires each global table to have a replica in its stack's region.
    var regionForRegionalTables: String? {
        let global = self.globalTableRegions
        guard self.settings.replicaPolicy != .always, self.settings.chosen == nil,
            !global.isEmpty, global.count < self.tables.count
        else { return nil }
        return self.assumedRegion
            ?? self.settings.regions.first { region in global.allSatisfy { $0.contains(region) } }
            ?? self.settings.regions[0]
    }

    /// Gives a table without replicas its one region, unless the policy replicates it.
    private mutating func confineIfRegional(_ table: inout JSONValue, name: String) {
        guard table.arrayMember("Replicas").isEmpty, self.settings.chosen == nil,
            self.homeBesideGlobalTables != nil || self.settings.replicaPolicy == .never
        else { return }
        let given = self.functions.overrides["AWS::Region"]
        if given != nil { self.functions.used.insert("AWS::Region") }
        let home =
            given ?? self.stackRegion ?? self.homeBesideGlobalTables ?? self.settings.regions[0]
        self.addHomeRegion(home, in: &table)
        guard self.settings.replicaPolicy == .auto, self.settings.regions.count > 1 else { return }
        self.addNote("\(name) is only in \(home); to replicate it: --add-replicas always")
    }

    /// Adds a table of type ``TemplateMemberType/table``; `isGlobal` marks a `GlobalTable`.
    mutating func addTable(_ table: JSONValue, isGlobal: Bool = false, at node: YAMLNode) {
        defer { (self.ignoredMembers, self.isValid) = ([], true) }
        let name = table["TableName"]?.string ?? "?"
        self.declaredRegions.append(
            (
                table.arrayMember("Replicas").compactMap(\.region),
                table.arrayMember("GlobalTableWitnesses").compactMap(\.region)
            )
        )
        var table = table
        if !isGlobal || self.settings.replicaPolicy == .never {
            self.confineIfRegional(&table, name: name)
        }
        let replicaCount = table.arrayMember("Replicas").count
        let regions = self.resolveRegions(of: table, name, at: node)
        if name.contains("\u{A0}") {
            let cause = "has a no-break space (U+00A0); use ordinary spaces in the file"
            self.reportError(at: node, "the table name \(Self.quoted(name)) \(cause)")
        }
        guard self.isValid else { return }
        var builder = TableCreationPlanBuilder(table, name: name, regions: regions)
        var description = builder.build()
        let home = self.functions.overrides["AWS::Region"] ?? self.stackRegion
        description.declaredRegions =
            replicaCount > 0 || self.settings.chosen != nil
            ? regions : [regions.first { $0 == home } ?? regions[0]]
        if isGlobal || replicaCount > 1 {
            self.globalTableRegions.append(regions)
        } else {
            description.staysRegional = self.homeBesideGlobalTables != nil
        }
        for note in builder.notes { self.addNote(note) }
        for member in builder.ignored { self.recordIgnoredMember(member) }
        description.ignoredMembers = self.ignoredMembers
        if self.isTemplate { self.recordUnappliedSettings(ofTable: name, at: node) }
        self.readConsistency(table, into: &description, at: node)
        let bytes = description.request.serialized()
        do throws(ServiceError) {
            _ = try OperationDecoder.decode(.createTable, body: 0..<bytes.count, in: bytes)
        } catch {
            self.reportError(at: node, "\(name): \(error.message)")
        }
        if self.tables.count == Self.tablesMax {
            return self.reportError(
                at: node,
                "more than \(Self.tablesMax) tables, the limit of a region"
            )
        }
        if self.tables.contains(where: { $0.name == name }) {
            self.reportError(at: node, "duplicate table \(name)")
        }
        self.tables.append(description)
    }

    /// Makes an MRSC table strong, if the cluster has its three regions.
    private mutating func readConsistency(
        _ source: JSONValue,
        into table: inout TableCreationPlan,
        at node: YAMLNode
    ) {
        let witnesses = source.arrayMember("GlobalTableWitnesses").compactMap(\.region)
        guard source["MultiRegionConsistency"] == "STRONG" else {
            if !witnesses.isEmpty { table.ignoredMembers.append("GlobalTableWitnesses") }
            return
        }
        let regions = table.regions + witnesses
        guard witnesses.count <= 1, regions.count == 3,
            Set(regions).intersection(self.settings.regions).count == 3
        else {
            if self.settings.overridesConsistency { return }
            return self.addNote(
                "\(table.name) uses multi-Region strong consistency (MRSC) on AWS but not here: "
                    + "MRSC requires its three regions"
            )
        }
        (table.isStrong, table.witness) = (true, witnesses.first)
    }

    /// Returns the table's regions, in the cluster's order.
    private mutating func resolveRegions(of table: JSONValue, _ name: String, at node: YAMLNode)
        -> [String]
    {
        if let chosen = self.settings.chosen { return chosen }
        let known = self.settings.regions
        let named = table.arrayMember("Replicas").map { replica in
            guard let region = replica.region, !known.contains(region),
                let fallback = self.settings.fallbackRegion
            else { return replica.region }
            if self.replacedRegions.insert(region).inserted {
                self.addNote("\(fallback) serves \(Self.quoted(region)) in this cluster")
            }
            return fallback
        }
        if self.isValid, named.contains(nil) {
            self.reportError(at: node, "\(name): a replica has no Region")
        }
        for case let region? in named where !known.contains(region) && !self.isFull {
            self.reportError(
                at: self.regionPositions[region] ?? node.position,
                "\(name) is in \(Self.quoted(region)), which the cluster lacks; it has "
                    + known.joined(separator: ", ")
            )
            if !self.missingRegions.contains(region) { self.missingRegions.append(region) }
        }
        return named.isEmpty ? known : known.filter { named.contains($0) }
    }
}

extension JSONValue {
    /// The region of a replica or a witness, in CloudFormation's or the API's spelling.
    var region: String? { (self["Region"] ?? self["RegionName"])?.string }
}
