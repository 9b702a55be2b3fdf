import JSON
import TableTemplates
import Testing

@Suite("Classes and keys of replicas in files") struct ReplicaSettingsTests {
    private func read(_ members: String) throws -> TableCreationPlan {
        let text = #"{"TableName": "abc", \#(keyProperties), \#(members)}"#
        return try TemplateFolder().read(text, as: "table.json").tables[0]
    }

    @Test(
        "each replica keeps its class",
        arguments: [
            #""TableClass": "STANDARD_INFREQUENT_ACCESS""#,
            #""ReplicaTableClassSummary": {"TableClass": "STANDARD_INFREQUENT_ACCESS", "#
                + #""LastUpdateDateTime": 1}"#,
        ]
    )
    func classes(member: String) throws {
        let table = try self.read(
            #""Replicas": [{"RegionName": "us-east-1"}, {"RegionName": "eu-west-1", \#(member)}]"#
        )
        #expect(table.classes["eu-west-1"] == "STANDARD_INFREQUENT_ACCESS")
        #expect(table.request["TableClass"] == nil && table.ignoredMembers.isEmpty)
    }

    @Test("a replica without a key gets the first one's name in its own region") func keys() throws
    {
        let table = try self.read(
            """
            "SSESpecification": {"Enabled": true}, "Replicas": [{"RegionName": "us-east-1",
            "KMSMasterKeyId": "arn:aws:kms:us-east-1:1:key/k"}, {"RegionName": "eu-west-1"}]
            """
        )
        #expect(table.keys["eu-west-1"] == "arn:aws:kms:eu-west-1:1:key/k")
    }
}
