import CommandKit
import DynamoAPI
import JSON
import Topology
import YAML

/// Turns a file's tree into tables, and collects every fault on the way.
struct TableFileReader: FileReader {
    let path: String
    let settings: TableFile.Settings
    var faults: [TopologyFault] = []
    var isFull = false
    private(set) var tables: [TableDescription] = []
    private(set) var notes: [String] = []
    /// Tables that the file has no name for.
    var nameless: [String] = []
    var functions: TemplateFunctions
    /// Of the table that is being read.
    var leftOut: [String] = []
    /// Whether all of it could be read so far.
    var isWhole = true
    /// Regions of the file that the cluster lacks.
    private var missing: [String] = []

    init(path: String, settings: TableFile.Settings) {
        self.path = path
        self.settings = settings
        self.functions = Self.functions(YAMLNode(line: 1, content: .mapping([])), path, settings)
    }

    private static func functions(
        _ template: YAMLNode,
        _ path: String,
        _ settings: TableFile.Settings
    ) -> TemplateFunctions {
        TemplateFunctions(
            template,
            home: settings.regions[0],
            stack: self.stackName(of: path),
            given: settings.parameters
        )
    }

    /// What a stack of a file would be called: the CDK calls its files so, and others the folder.
    static func stackName(of path: String) -> String {
        let parts = Files.absolute(path).split(separator: "/").map(String.init)
        let name = parts.last?.split(separator: ".").first.map(String.init) ?? "stack"
        return ["template", "packaged"].contains(name) && parts.count > 1
            ? parts[parts.count - 2] : name
    }

    mutating func read(_ root: YAMLNode) {
        if root["Resources"] != nil {
            self.functions = Self.functions(root, self.path, self.settings)
            self.readTemplate(root)
            if let first = self.nameless.first {
                self.notes.append(
                    "no TableName, so named by logical ID: \(TablesView.some(self.nameless)); to "
                        + "override: --parameter \(first)=NAME"
                )
            }
            if let name = self.functions.assumedStack {
                self.notes.append(
                    "assuming the stack name \(name); to override: --parameter "
                        + "AWS::StackName=NAME"
                )
            }
        } else {
            let answers = root.elements.isEmpty ? [root] : root.elements
            for answer in answers { self.readDescribed(answer) }
        }
        if self.tables.isEmpty, self.faults.isEmpty {
            self.report(root.line, "there is no table in this file")
        }
    }

    mutating func note(_ text: String) { self.notes.append(text) }

    /// Makes a table strong that its file calls so, if the cluster has its three regions.
    mutating func readConsistency(_ members: YAMLNode, ofTableAt place: Int) {
        guard members["MultiRegionConsistency"]?.text == "STRONG", place < self.tables.count
        else { return }
        let entry = members["GlobalTableWitnesses"]?.elements.first
        let witness = (entry?["RegionName"] ?? entry?["Region"])?.text
        let regions = self.tables[place].regions + (witness.map { [$0] } ?? [])
        guard regions.count == 3, Set(regions).intersection(self.settings.regions).count == 3 else {
            return self.note(
                "\(self.tables[place].name) uses multi-Region strong consistency (MRSC) on AWS "
                    + "but not here: MRSC requires its three regions"
            )
        }
        (self.tables[place].isStrong, self.tables[place].witness) = (true, witness)
    }

    /// Members of which nothing is to be told, or which are told otherwise.
    static let passedOver: Set<String> = ["MultiRegionConsistency", "GlobalTableWitnesses"]

    /// What to do about the faults, where their own words do not say it.
    var hint: String {
        guard !self.missing.isEmpty else {
            guard self.tables.isEmpty else { return "" }
            return "Supported files: the output of \"aws dynamodb describe-table\", and "
                + "CloudFormation, SAM and CDK templates."
        }
        let all = (self.settings.regions + self.missing).joined(separator: ", ")
        return "Add the regions to the topology: \"regions: [\(all)]\" in a file for \"atoll up "
            + "FILE\", or in an experiment; or create the tables in this cluster's regions: "
            + "atoll table create \(self.path) --regions all"
    }

    // MARK: Tables

    /// Adds a table, unless something is wrong with it.
    ///
    /// - Parameters:
    ///   - request: as `CreateTable` takes it, and `TimeToLiveSpecification`.
    ///   - places: the regions that the file names; none means all.
    ///   - protected: where nobody may delete it; nil means everywhere, if the request says so.
    ///   - line: where it begins.
    mutating func add(
        _ request: JSONValue,
        in places: [(region: String, line: Int)],
        protected: [String]? = nil,
        line: Int
    ) {
        var request = request
        let name = request["TableName"]?.string ?? "?"
        let regions = self.regions(places, of: name)
        let expiry = request["TimeToLiveSpecification"]
        let isProtected = request["DeletionProtectionEnabled"]?.bool == true
        request["TimeToLiveSpecification"] = nil
        request["DeletionProtectionEnabled"] = nil
        Self.complete(&request)
        if self.isWhole {
            if let fault = Self.refusal(of: request) { self.report(line, "\(name): \(fault)") }
            if self.tables.contains(where: { $0.name == name }) {
                self.report(line, "duplicate table \(name)")
            }
        }
        if regions.count > 1, request["BillingMode"]?.string != "PAY_PER_REQUEST" {
            Self.payPerRequest(&request)
            self.note(
                "\(name) uses on-demand capacity here: replicas of a provisioned table require "
                    + "auto scaling, which is not read from files"
            )
        }
        self.tables.append(
            TableDescription(
                name: name,
                regions: regions,
                request: request,
                expiry: expiry?["Enabled"]?.bool == false
                    ? nil : expiry?["AttributeName"]?.string,
                protected: regions.filter { protected?.contains($0) ?? isProtected },
                leftOut: self.leftOut
            )
        )
        self.leftOut = []
        self.isWhole = true
    }

    /// What the service would refuse of a request to make a table; nil when it is fine.
    private static func refusal(of request: JSONValue) -> String? {
        let bytes = request.serialized()
        do throws(ServiceError) {
            _ = try OperationDecoder.decode(.createTable, body: 0..<bytes.count, in: bytes)
            return nil
        } catch {
            return error.message
        }
    }

    /// What a request must say, and files leave out.
    private static func complete(_ request: inout JSONValue) {
        if request["StreamSpecification"]?["StreamViewType"] != nil {
            request["StreamSpecification"]?["StreamEnabled"] = true
        } else {
            request["StreamSpecification"] = nil
        }
        let units = request["ProvisionedThroughput"]
        let mode = request["BillingMode"]?.string
        if mode == "PAY_PER_REQUEST" || mode == nil && units == nil { self.payPerRequest(&request) }
    }

    private static func payPerRequest(_ request: inout JSONValue) {
        request["BillingMode"] = "PAY_PER_REQUEST"
        request["ProvisionedThroughput"] = nil
        guard let indexes = request["GlobalSecondaryIndexes"]?.array else { return }
        request["GlobalSecondaryIndexes"] = .array(
            indexes.map { index in
                var index = index
                index["ProvisionedThroughput"] = nil
                return index
            }
        )
    }

    /// The cluster's regions that a table is to have, in the cluster's order.
    private mutating func regions(
        _ places: [(region: String, line: Int)],
        of table: String
    ) -> [String] {
        if let chosen = self.settings.chosen { return chosen }
        let known = self.settings.regions
        for place in places where !known.contains(place.region) {
            self.report(
                place.line,
                "\(table) is in \(Self.quoted(place.region)), which the cluster lacks; it has "
                    + known.joined(separator: ", ")
            )
            if !self.missing.contains(place.region) { self.missing.append(place.region) }
        }
        return places.isEmpty
            ? known : known.filter { region in places.contains { $0.region == region } }
    }
}
