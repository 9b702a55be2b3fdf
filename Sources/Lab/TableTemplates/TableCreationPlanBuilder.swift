import CommandKit
import JSON
import Primitives

/// Splits a table of type ``TemplateMemberType/table`` into `CreateTable` and its follow-up
/// requests.
struct TableCreationPlanBuilder {
    let source: JSONValue
    let name: String
    let regions: [String]
    var settings: [TableSetupRequest] = []
    var notes: [String] = []
    var ignored: [String] = []

    init(_ source: JSONValue, name: String, regions: [String]) {
        self.source = source
        self.name = name
        self.regions = regions
    }

    /// The table itself (nil), then its global indexes.
    var targets: [String?] {
        [nil]
            + self.source.arrayMember("GlobalSecondaryIndexes").map {
                $0["IndexName"]?.string ?? ""
            }
    }

    /// Returns the settings of the table or an index in a region; the replica's own come first.
    ///
    /// A region that only `--regions` names takes the first replica's settings.
    func effectiveSettings(ofIndex index: String?, in region: String) -> JSONValue {
        let replicas = self.source.arrayMember("Replicas")
        let replica = replicas.first { $0.region == region } ?? replicas.first ?? [:]
        guard let index else { return replica.addingMembers(self.source) }
        let parts = [replica, self.source].map { owner in
            owner.arrayMember("GlobalSecondaryIndexes").first { $0["IndexName"]?.string == index }
                ?? [:]
        }
        return parts[0].addingMembers(parts[1])
    }

    mutating func build() -> TableCreationPlan {
        var request: JSONValue = ["TableName": .string(self.name)]
        for member in [
            "AttributeDefinitions", "KeySchema", "LocalSecondaryIndexes", "VectorIndexes",
        ] {
            request[member] = self.source[member]
        }
        if var stream = self.source["StreamSpecification"], stream["StreamEnabled"] != false {
            stream["StreamEnabled"] = true
            request["StreamSpecification"] = stream
        }
        let replicas = self.regions.map { self.effectiveSettings(ofIndex: nil, in: $0) }
        request["Tags"] = Self.tags(of: replicas[0])
        let classes = replicas.map {
            $0["ReplicaTableClassSummary"]?["TableClass"] ?? $0["TableClass"] ?? "STANDARD"
        }
        request["TableClass"] = replicas[0]["TableClass"]
        if classes[0] != request["TableClass"] ?? "STANDARD" { request["TableClass"] = classes[0] }
        self.addCapacity(to: &request)
        var table = TableCreationPlan(name: self.name, regions: self.regions, request: request)
        if classes.contains(where: { $0 != classes[0] }) {
            for (region, name) in zip(self.regions, classes) { table.classes[region] = name }
        }
        self.addEncryption(to: &table)
        let expiry = self.source["TimeToLiveSpecification"]
        table.expiry = expiry?["Enabled"] == false ? nil : expiry?["AttributeName"]?.string
        for (region, replica) in zip(self.regions, replicas) {
            // Protection is not copied to a region that the file does not name.
            let owner = replica.region == region ? replica : self.source
            if owner["DeletionProtectionEnabled"] == true { table.protected.append(region) }
            self.addReplicaSetupRequests(replica, in: region)
        }
        table.settings = self.settings
        return table
    }

    private static func tags(of replica: JSONValue) -> JSONValue? {
        let tags = replica.arrayMember("Tags").map { $0.addingMembers(["Value": ""]) }
        return tags.isEmpty ? nil : .array(tags)
    }

    /// Returns the region in an ARN, or nil for any other text.
    static func region(ofARN arn: String?) -> String? {
        let parts = arn?.split(separator: ":", maxSplits: 4, omittingEmptySubsequences: false)
        return parts?.first == "arn" ? parts?.dropFirst(3).first.map(String.init) : nil
    }

    private mutating func addEncryption(to table: inout TableCreationPlan) {
        guard let shared = self.source["SSESpecification"],
            (shared["SSEEnabled"] ?? shared["Enabled"])?.bool ?? (shared["SSEType"] != nil)
        else { return }
        for region in self.regions {
            let replica = self.effectiveSettings(ofIndex: nil, in: region)
            let key = replica["KMSMasterKeyId"] ?? replica["SSESpecification"]?["KMSMasterKeyId"]
            guard let key = key?.string else { continue }
            if Self.region(ofARN: key) ?? region == region {
                table.keys[region] = key
            } else {
                self.ignored.append("KMSMasterKeyId")
            }
        }
        // Either all replicas have a customer key, or none.
        if let first = table.keys[self.regions[0]] {
            for region in self.regions where table.keys[region] == nil {
                table.keys[region] = CreateReplicaActionBuilder.regionalKMSKey(
                    for: first,
                    in: region
                )
            }
        } else if !table.keys.isEmpty {
            table.keys = [:]
            self.ignored.append("KMSMasterKeyId")
        }
        var encryption: JSONValue = ["Enabled": true, "SSEType": "KMS"]
        encryption["KMSMasterKeyId"] = table.keys[self.regions[0]].map { .string($0) }
        table.request["SSESpecification"] = encryption
    }

    private mutating func addReplicaSetupRequests(_ replica: JSONValue, in region: String) {
        let table: JSONValue = ["TableName": .string(self.name)]
        let arn = JSONValue.string(TableCreationPlan.arn(of: self.name, in: region))
        var requests: [(operation: String, body: JSONValue)] = []
        if self.regions.count > 1, let tags = Self.tags(of: replica) {
            requests.append(("TagResource", ["ResourceArn": arn, "Tags": tags]))
        }
        let recovery = "PointInTimeRecoverySpecification"
        if let value = replica[recovery], value["PointInTimeRecoveryEnabled"] == true {
            requests.append(("UpdateContinuousBackups", table.addingMembers([recovery: value])))
        }
        for index in self.targets {
            let insights = self.effectiveSettings(ofIndex: index, in: region)[
                "ContributorInsightsSpecification"
            ]
            guard insights?["Enabled"] == true else { continue }
            var body = table.addingMembers(["ContributorInsightsAction": "ENABLE"])
            body["IndexName"] = index.map { .string($0) }
            body["ContributorInsightsMode"] = insights?["Mode"]
            requests.append(("UpdateContributorInsights", body))
        }
        if var kinesis = replica["KinesisStreamSpecification"], let stream = kinesis["StreamArn"] {
            let own = Self.region(ofARN: stream.string) ?? region
            kinesis["StreamArn"] = nil
            var body = table.addingMembers(["StreamArn": stream])
            body["EnableKinesisStreamingConfiguration"] = kinesis == [:] ? nil : kinesis
            if own == region { requests.append(("EnableKinesisStreamingDestination", body)) }
            if !self.regions.contains(own) { self.ignored.append("KinesisStreamSpecification") }
        }
        if let policy = replica["ResourcePolicy"] {
            let document = policy["PolicyDocument"] ?? policy
            let text = document.string ?? String(decoding: document.serialized(), as: UTF8.self)
            requests.append(("PutResourcePolicy", ["ResourceArn": arn, "Policy": .string(text)]))
        }
        self.settings += requests.map { TableSetupRequest(region: region, operation: $0, body: $1) }
    }
}

extension TableCreationPlan {
    static func arn(of table: String, in region: String) -> String {
        "arn:aws:dynamodb:\(region):\(EmulatedAccount.id):table/\(table)"
    }
}
