import JSON
import Topology
import YAML

/// Reads the output of `aws dynamodb describe-table` and the input of `create-table`.
extension TableFileReader {
    /// Reads one table; `isAlone` is true if the file has nothing else.
    mutating func readTableDescription(_ response: YAMLNode, isAlone: Bool) {
        let node = response["Table"] ?? response["TableDescription"] ?? response
        guard node["TableName"] != nil || node["KeySchema"] != nil else {
            self.emptyReason = Self.explainMissingTable(response)
            if !isAlone { self.reportError(at: response, self.emptyReason) }
            return
        }
        // `jq -s add` puts the TTL beside the table, or into it.
        let ttl = "TimeToLiveDescription"
        // A new replica has this protection anyway, so only `false` is reported as ignored.
        let entries = node.entries.filter {
            $0.key != ttl
                && ($0.key != "DisassociationProtectionEnabled" || $0.value.text != "true")
        }
        let own = node.makeMapping(entries: entries)
        var table = self.convertProperties(own, of: node["TableName"]?.text ?? "the table")
        for member in ["BillingMode", "TableClass"] where table[member] == nil {
            table[member] = self.convertToJSON(
                node[member + "Summary"]?[member],
                as: .text,
                of: member
            )
        }
        if let expiry = response[ttl],
            expiry["TimeToLiveStatus"]?.text?.hasPrefix("DISABL") != true,
            let attribute = self.convertToJSON(
                expiry["AttributeName"],
                as: .text,
                of: "AttributeName"
            )
        {
            table["TimeToLiveSpecification"] = ["AttributeName": attribute]
        }
        if let encryption = node["SSEDescription"], encryption["SSEType"]?.text == "KMS" {
            var settings: JSONValue = ["Enabled": true]
            settings["KMSMasterKeyId"] = self.convertToJSON(
                encryption["KMSMasterKeyArn"],
                as: .text,
                of: "KMSMasterKeyArn"
            )
            table["SSESpecification"] = settings
        }
        // DynamoDB Local has the region `ddblocal`.
        if let arn = node["TableArn"], let home = TableCreationPlanBuilder.region(ofARN: arn.text),
            home != "ddblocal"
        {
            self.regionPositions[home] = arn.position
            self.addHomeRegion(home, in: &table)
        }
        self.addTable(table, at: node)
    }

    private static func explainMissingTable(_ response: YAMLNode) -> String {
        if response["TableNames"] != nil {
            return
                "this file has only table names; use the output of \"aws dynamodb describe-table "
                + "--table-name NAME\" for each table, concatenated"
        }
        if response.text == nil, response.entries.isEmpty, response.elements.isEmpty {
            return "this describes no table: it is empty"
        }
        let typo = response.entries.prefix(100).first {
            SpellingSuggestion.nearest(to: $0.key, among: ["Resources"]) != nil
        }
        return "this describes no table: it has no TableName and KeySchema"
            + (typo.map { "; did you mean 'Resources' for \(self.quoted($0.key))?" } ?? "")
    }
}
