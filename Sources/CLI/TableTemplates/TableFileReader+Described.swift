import JSON
import Topology
import YAML

/// Tables as `aws dynamodb describe-table` prints them, or `create-table` takes them.
extension TableFileReader {
    /// What a description says beside how the table was made.
    private static let derived: Set<String> = [
        "TableStatus", "CreationDateTime", "TableSizeBytes", "ItemCount", "TableArn", "TableId",
        "BillingModeSummary", "TableClassSummary", "SSEDescription", "LatestStreamLabel",
        "LatestStreamArn", "GlobalTableVersion", "Replicas", "RestoreSummary", "ArchivalSummary",
        "WarmThroughput", "IndexStatus", "Backfilling", "IndexSizeBytes", "IndexArn",
        "LastIncreaseDateTime", "LastDecreaseDateTime", "NumberOfDecreasesToday", "Tags",
        "GlobalTableSettingsReplicationMode",
    ]

    mutating func readDescribed(_ answer: YAMLNode) {
        let table = answer["Table"] ?? answer["TableDescription"] ?? answer
        guard let name = table["TableName"]?.text, table["KeySchema"] != nil else {
            return self.report(answer.line, Self.whyNoTable(answer))
        }
        let place = self.tables.count
        defer { self.readConsistency(table, ofTableAt: place) }
        var request = self.members(
            table,
            as: MemberForm.table,
            of: name,
            ignoring: Self.derived.union(Self.passedOver)
        )
        // An order to make one says it plainly.
        request["BillingMode"] =
            request["BillingMode"]
            ?? table["BillingModeSummary"]?["BillingMode"]?.text.map { .string($0) }
        request["TableClass"] =
            request["TableClass"]
            ?? table["TableClassSummary"]?["TableClass"]?.text.map { .string($0) }
        request["Tags"] = self.optional(table["Tags"], as: MemberForm.tags, of: "Tags")
        if let expiry = answer["TimeToLiveDescription"]?["AttributeName"]?.text {
            request["TimeToLiveSpecification"] = ["AttributeName": .string(expiry)]
        }
        let replicas = table["Replicas"]?.elements ?? []
        var places = replicas.compactMap { replica in
            replica["RegionName"]?.text.map { (region: $0, line: replica.line) }
        }
        let arn = table["TableArn"]
        if let home = arn?.text?.split(separator: ":").dropFirst(3).first.map(String.init),
            // What DynamoDB Local calls the place where it is.
            home != "ddblocal", !places.contains(where: { $0.region == home })
        {
            places.insert((home, arn?.line ?? table.line), at: 0)
        }
        self.add(request, in: places, line: table.line)
    }

    /// For somebody who took the wrong file.
    private static func whyNoTable(_ answer: YAMLNode) -> String {
        if answer["TableNames"] != nil {
            return
                "this file has only table names; use the output of \"aws dynamodb describe-table "
                + "--table-name NAME\" for each table, concatenated"
        }
        return "this describes no table: it has no TableName and KeySchema"
    }
}
