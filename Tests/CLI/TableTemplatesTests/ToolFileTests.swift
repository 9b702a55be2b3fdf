import CommandKit
import JSON
import TableTemplates
import Testing
import UserText

@Suite("Files of other tools") struct ToolFileTests {
    @Test("cdk.out has the regions of its stacks, and files without tables are skipped")
    func cloudAssembly() throws {
        let folder = try TemplateFolder()
        func stack(_ name: String, _ region: String) -> String {
            """
            "\(name)": {"environment": "aws://1/\(region)",
              "properties": {"templateFile": "\(name).template.json"}}
            """
        }
        let stage = #""Stage": {"properties": {"directoryName": "stage"}}"#
        let manifest = try folder.write(
            "{\"artifacts\": {\(stack("App", "ap-south-1")), \(stage)}}",
            as: "manifest.json"
        )
        try folder.write(
            "{\"artifacts\": {\(stack("Log", "eu-west-1"))}}",
            as: "stage/manifest.json"
        )
        try folder.write(template("TableName: !Ref AWS::StackName"), as: "stage/Log.template.json")
        let more = """
              R: {Type: 'Custom::DynamoDBReplica',
                Properties: {TableName: !Ref T, Region: eu-west-1}}
              Child: {Type: 'AWS::CloudFormation::Stack', Properties: {TemplateURL: child.yaml}}
            """
        let app = try folder.write(
            template("TableName: birds", head: more),
            as: "App.template.json"
        )
        let all = try folder.read(paths: [folder.path + "/shop"])
        #expect(all.tables.map(\.name) == ["birds", "Log"])
        #expect(all.tables.map(\.regions) == [["eu-west-1", "ap-south-1"], ["eu-west-1"]])
        let files = try folder.read(paths: [manifest, app])
        #expect(files.tables == [all.tables[0]])
        #expect(files.notes.first?.hasSuffix("pass its template: child.yaml") == true)
        #expect(files.notes.last == "no tables in \(manifest)")
    }

    @Test("serverless.yml has variables and included files")
    func serverless() throws {
        let folder = try TemplateFolder()
        try folder.write(template("TableName: '${self:custom.names.${sls:stage}}'"), as: "t.yml")
        let text = """
            service: zoo
            provider: {name: aws, stage: "${opt:stage, 'dev'}", region: "${param:home}"}
            params: {default: {home: eu-west-1}}
            custom:
              secret: ${ssm:/unrelated}
              names: {dev: '${self:service}-${aws:region}', prod: '${ssm:/name}'}
            resources:
              - ${file(./t.yml)}
              - Resources:
                  U:
                    Type: AWS::Serverless::SimpleTable
                    Properties: {TableName: !Sub '${AWS::StackName}-${env:ATOLL_UNSET, "u"}'}
            """
        let tables = try folder.read(text).tables
        #expect(tables.map(\.name) == ["zoo-eu-west-1", "zoo-dev-u"])
        #expect(tables[0].regions == ["eu-west-1"])
        #expect(folder.fault(in: text, ["stage": "prod"]).contains("--parameter ssm:/name=VALUE"))
        let named = try folder.read(text, ["stage": "prod", "ssm:/name": "live"])
        #expect(named.tables.map(\.name) == ["live", "zoo-prod-u"] && named.notes.isEmpty)
    }

    private static let attributes = """
        {"name": "birds", "billing_mode": "PAY_PER_REQUEST", "hash_key": "id", "range_key": null,
        "read_capacity": 0, "attribute": [{"name": "id", "type": "S"}, {"name": "n", "type": "N"}],
        "global_secondary_index": [{"name": "by-n", "hash_key": "n", "range_key": "",
          "projection_type": "ALL", "non_key_attributes": [], "read_capacity": 0}],
        "ttl": [{"enabled": true, "attribute_name": "gone"}], "tags": {"Ref": "x"},
        "stream_enabled": false, "stream_view_type": "", "local_secondary_index": [],
        "point_in_time_recovery": [{"enabled": true}], "replica": [{"region_name": "us-east-1"}]
        """

    @Test(
        "a Terraform plan and a state give the same table",
        arguments: [
            """
            {"terraform_version": "1.9", "variables": {"r": {"value": "ap-south-1"}},
            "planned_values": {"root_module": {"child_modules": [{"resources": [
              {"mode": "data", "type": "aws_dynamodb_table", "values": {"name": "other"}},
              {"mode": "managed", "type": "aws_dynamodb_table", "values": \(attributes)}}]}]}},
            "configuration": {"provider_config": {"aws": {"name": "aws",
              "expressions": {"region": {"references": ["var.r"]}}}}}}
            """,
            """
            {"terraform_version": "1.9", "resources": [{"type": "aws_dynamodb_table", "instances": [
              {"attributes": \(attributes), "arn": "arn:aws:dynamodb:ap-south-1:1:table/birds"}}]}]}
            """,
        ]
    )
    func terraform(text: String) throws {
        let file = try TemplateFolder().read(text)
        let table = file.tables[0]
        #expect(file.tables.count == 1 && file.notes.isEmpty && table.ignoredMembers.isEmpty)
        #expect(table.regions == ["us-east-1", "ap-south-1"] && table.expiry == "gone")
        let tagged = table.settings.filter { $0.operation == "TagResource" }
        #expect(table.request["Tags"] == nil && tagged.map(\.region) == ["ap-south-1"])
        #expect(tagged.first?.body["Tags"] == [["Key": "Ref", "Value": "x"]])
        let index = table.request.arrayMember("GlobalSecondaryIndexes").first
        #expect(index?["KeySchema"] == [["AttributeName": "n", "KeyType": "HASH"]])
        let backups = table.settings.filter { $0.operation == "UpdateContinuousBackups" }
        #expect(backups.map(\.region) == ["ap-south-1"])
    }

    @Test("a Workbench model has its types in its keys")
    func workbench() throws {
        let (id, number) = (
            #"{"AttributeName": "id", "AttributeType": "S"}"#,
            #"{"AttributeName": "n", "AttributeType": "N"}"#
        )
        let text = """
            {"ModelName": "zoo", "DataModel": [{"TableName": "birds", "TableData": [{}],
              "KeyAttributes": {"PartitionKey": \(id)},
              "GlobalSecondaryIndexes": [{"IndexName": "by-n",
                "Projection": {"ProjectionType": "ALL"},
                "KeyAttributes": {"PartitionKey": \(number), "SortKey": \(id)}}]}]}
            """
        let file = try TemplateFolder().read(text)
        let request = file.tables[0].request
        #expect(
            request.arrayMember("AttributeDefinitions").map { $0["AttributeType"] } == ["S", "N"]
        )
        #expect(
            request.arrayMember("GlobalSecondaryIndexes").first?.arrayMember("KeySchema").count == 2
        )
        #expect(file.notes.first?.contains("sample items") == true)
    }

    @Test("an FIS template inside CloudFormation gets the API's names")
    func experiment() throws {
        let head = """
              Pause:
                Type: AWS::FIS::ExperimentTemplate
                Properties:
                  RoleArn: !GetAtt Role.Arn
                  Targets: {All: {ResourceArns: [!GetAtt T.Arn]}}
                  Actions: {Stop: {Parameters: {duration: !Ref Length}, Targets: {Tables: All}}}
            Parameters: {Length: {Default: PT1M}}
            """
        func request(_ text: String) throws(InputError) -> JSONValue? {
            let file = try TextFile(name: "f", utf8: Array(text.utf8))
            return try ExperimentTemplateReader.readTemplate(in: file, home: "eu-west-1")
        }
        let arn: JSONValue = "arn:aws:dynamodb:eu-west-1:000000000000:table/birds"
        let json = try request(template("TableName: birds", head: head))
        #expect(json?["targets"] == ["All": ["resourceArns": [arn]]])
        let action: JSONValue = ["parameters": ["duration": "PT1M"], "targets": ["Tables": "All"]]
        #expect(json?["actions"] == ["Stop": action])
        #expect(try request("regions: [us-east-1]") == nil)
        let comma = #expect(throws: InputError.self) { try request("{\n\"actionId\": 1,\n}") }
        #expect(comma?.description == "f:2:14: invalid JSON: a comma follows the last element")
        let none = #expect(throws: InputError.self) { try request(template("TableName: birds")) }
        #expect(none?.message.contains("has no AWS::FIS::ExperimentTemplate") == true)
    }
}
