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
        try folder.write("Resources: {Q: {Type: 'AWS::SQS::Queue'}}", as: "child.yaml")
        let app = try folder.write(
            template("TableName: birds", head: more),
            as: "App.template.json"
        )
        let all = try folder.read(paths: [folder.path + "/shop"])
        #expect(all.tables.map(\.name) == ["birds", "Log"])
        #expect(all.tables.map(\.regions) == [["eu-west-1", "ap-south-1"], ["eu-west-1"]])
        let files = try folder.read(paths: [manifest, app])
        #expect(files.tables == [all.tables[0]])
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

    /// Returns a plan with two instances of a table in a module, and more `resources`.
    private static func plan(_ resources: String, references: String = "") -> String {
        let tables = ["one", "two"].map {
            """
            {address: 'module.db["\($0)"].aws_dynamodb_table.t', type: aws_dynamodb_table,
              values: {name: \($0), hash_key: id, attribute: [{name: id, type: S}]}}
            """
        }
        return """
            {planned_values: {root_module: {resources: [\(resources)],
              child_modules: [{resources: [\(tables.joined(separator: ", "))]}]}},
            configuration: {
              provider_config: {
                aws: {name: aws, expressions: {region: {constant_value: ap-south-1}}},
                aws.eu: {name: aws, expressions: {region: {constant_value: eu-west-1}}}},
              root_module: {
                resources: [{address: aws_dynamodb_table_replica.r, provider_config_key: aws.eu,
                  for_each_expression: {references: [module.db]},
                  expressions: {global_table_arn: {references: [\(references)]}}}],
                module_calls: {db: {module: {
                  resources: [{address: aws_dynamodb_table.t, provider_config_key: aws}],
                  outputs: {arn: {expression: {references: [aws_dynamodb_table.t.arn]}}}}}}}}}
            """
    }

    @Test(
        "a replica resource finds its table through modules and instance keys",
        arguments: [#"'module.db["two"].arn'"#, "each.value.arn", "module.db, each.key"]
    )
    func terraformReplica(references: String) throws {
        let replica = """
            {address: 'aws_dynamodb_table_replica.r["two"]', type: aws_dynamodb_table_replica,
              values: {deletion_protection_enabled: true}}
            """
        let folder = try TemplateFolder()
        let tables = try folder.read(Self.plan(replica, references: references)).tables
        #expect(tables.map(\.regions) == [["ap-south-1"], ["eu-west-1", "ap-south-1"]])
        #expect(tables[1].protected == ["eu-west-1"])
        let unknown = Self.plan(replica, references: "local.arn")
        let key = #"aws_dynamodb_table_replica.r["two"].global_table_arn"#
        #expect(folder.fault(in: unknown).contains(key + "=VALUE"))
        #expect(try folder.read(unknown, [key: "two"]).tables == tables)
    }

    @Test(
        "an item that cannot be written is an error",
        arguments: [
            ("table_name: one", "known only after apply"),
            ("table_name: six", "does not define its table six"),
            ("table_name: one, item: '{'", "not valid JSON"),
            (#"table_name: one, item: '{"id": {"N": "1"}}'"#, "'id' with type S"),
        ]
    )
    func terraformItem(values: String, message: String) throws {
        let text = Self.plan("{type: aws_dynamodb_table_item, name: i, values: {\(values)}}")
        #expect(try TemplateFolder().fault(in: text).contains(message))
    }

    @Test("serverless.yml has .env files, merged parts, extensions and seeds")
    func serverlessParts() throws {
        let folder = try TemplateFolder()
        try folder.write("# a=b\r\nexport ZOO_A='x' # c\r\nZOO_NAME=plain\r\n", as: ".env")
        try folder.write("ZOO_NAME = ${ZOO_A:-none}-y # c", as: ".env.dev")
        try folder.write(#"[{"id": "1", "n": 2}]"#, as: "seed.json")
        let name = "'${self:service}-${env:ZOO_NAME}'"
        let ttl = "TimeToLiveSpecification"
        try folder.write(template("TableName: \(name), \(ttl): {Enabled: false}"), as: "t.yml")
        let text = """
            service: {name: zoo}
            useDotenv: true
            custom: {dynamodb: {seed: {all: {sources: [{table: \(name), sources: [seed.json]}]}}}}
            resources:
              - extensions: {T: {Properties: {\(ttl): {AttributeName: gone}}}}
              - ${file(t.yml)}
              - Resources:
                  T:
                    Properties:
                      DeletionProtectionEnabled: ${strToBool(${env:ZOO_UNSET, 'True'})}

            """
        let table = try folder.read(text).tables[0]
        #expect(table.name == "zoo-x-y" && table.expiry == "gone" && !table.protected.isEmpty)
        #expect(table.items == [["id": ["S": "1"], "n": ["N": "2"]]])
        #expect(try folder.read(text, ["stage": "prod"]).tables[0].name == "zoo-plain")
        #expect(try folder.read(text + "frameworkVersion: '3'").tables[0].name == "zoo-none-y")
        #expect(folder.fault(in: text + "  - ${file(lost.yml)}").contains("cannot read a part"))
    }

    @Test("tables in a loop or a local nested stack are reported")
    func unreadTables() throws {
        let folder = try TemplateFolder()
        let loop = "  Fn::ForEach::All: [X, [a], {U: {Type: 'AWS::DynamoDB::Table'}}]"
        #expect(folder.fault(in: template("TableName: one", head: loop)).contains("write out each"))
        let child = try folder.write(template("TableName: two"), as: "c.yml")
        let stack = "  C: {Type: 'AWS::CloudFormation::Stack', Properties: {TemplateURL: c.yml}}"
        let text = template("TableName: one", head: stack)
        #expect(try folder.read(text).notes.contains { $0.hasSuffix("its template too: c.yml") })
        let parent = try folder.write(text, as: "p.yml")
        #expect(try folder.read(paths: [parent, child]).tables.count == 2)
    }

    @Test(
        "a part that only AWS expands is reported if it may define tables or items",
        arguments: [
            ("C: {Type: 'AWS::Serverless::Application', Properties: {Location: 's3://b/c'}}", true),
            ("C: {Type: 'AWS::CloudFormation::Stack', Condition: Never}", false),
            (
                "C: {Type: 'AWS::Serverless::Application', "
                    + "Properties: {Location: {ApplicationId: a}}}", false
            ),
            ("Fn::Transform: {Name: 'AWS::Include', Parameters: {Location: 's3://b/c'}}", true),
            ("Q: {Type: 'AWS::SQS::Queue', Properties: {'Fn::Transform': {Name: M}}}", false),
            ("Fn::ForEach::All: [X, [a], {Q: {Type: 'AWS::SQS::Queue'}}]", false),
            ("M: {Type: 'My::Own::Store::MODULE'}", true),
            ("S: {Type: 'Custom::AWS', Properties: {Create: DynamoDB putItem}}", true),
            ("A: {Type: 'Custom::Store', Properties: {keySchema: []}}", true),
        ]
    )
    func remoteParts(resource: String, isReported: Bool) throws {
        let head = "  \(resource)\nConditions: {Never: !Equals [a, b]}"
        let (folder, text) = (try TemplateFolder(), template("TableName: one", head: head))
        if resource.contains("keySchema") {
            #expect(folder.fault(in: text).contains("cannot read"))
        } else {
            let notes = try folder.read(text).notes.filter { !$0.contains("condition Never") }
            #expect(notes.contains { $0.hasPrefix("skipped") && $0.contains(": ") } == isReported)
        }
    }

    @Test("local files stand in for includes and remote stacks")
    func localParts() throws {
        let folder = try TemplateFolder()
        try folder.write("Two: {Type: 'AWS::Serverless::SimpleTable'}", as: "part.yml")
        let child = try folder.write(template("TableName: three"), as: "c.yml")
        let head = """
              Fn::Transform: {Name: 'AWS::Include', Parameters: {Location: part.yml}}
              C: {Type: 'AWS::CloudFormation::Stack', Properties: {TemplateURL: !Sub '${U}/c.yml'}}
            """
        let parent = try folder.write(template("TableName: one", head: head), as: "p.yml")
        let names = try folder.read(paths: [parent, child]).tables.map(\.name)
        #expect(names == ["one", "Two", "three"])
    }

    @Test(
        "errors name the cause",
        arguments: [
            ("```json\n{}\n```", "Markdown fence"), ("// a\n{\n\"tables\": []}", "no comments"),
            (template("TableName: 'a\u{A0}b'"), "no-break space"),
            (template("'Fn::Transform': {Name: M}"), "cannot read Fn::Transform in T"),
            ("service: a\nresources: ['$file(t.yml)']", "must be a mapping"),
            (
                "{service: a, provider: {}, plugins: [serverless-dynamodb], custom: '${file(c)}'}",
                "cannot read custom"
            ),
        ]
    )
    func causes(text: String, cause: String) throws {
        #expect(try TemplateFolder().fault(in: text).contains(cause))
    }

    @Test("Jest's table list is read as JSON, with its items")
    func jest() throws {
        let folder = try TemplateFolder()
        let text = """
            {"port": 8000, "tables": [{"TableName": "one", \(keyProperties)},
              {"TableName": "two", \(keyProperties), "data": [{"id": "1", "all": [1, null]}]}]}
            """
        let item: JSONValue = ["id": ["S": "1"], "all": ["L": [["N": "1"], ["NULL": true]]]]
        #expect(try folder.read(text).tables.map(\.items) == [[], [item]])
        let error = #expect(throws: ClusterError.self) {
            try folder.read("module.exports = " + text, as: "config.js")
        }
        #expect(error?.message.hasSuffix("does not run JavaScript") == true)
    }

    @Test("a Workbench model has its types in its keys")
    func workbench() throws {
        let (id, number) = (
            #"{"AttributeName": "id", "AttributeType": "S"}"#,
            #"{"AttributeName": "n", "AttributeType": "N"}"#
        )
        let text = """
            {"ModelName": "zoo", "DataModel": [{"TableName": "birds",
              "TableData": [{"id": {"S": "a"}}],
              "TableFacets": [{"TableData": [{"id": {"S": "a"}},
                {"id": {"S": "b"}, "m": {"M": {"x": 1}}}]}],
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
        let second: JSONValue = ["id": ["S": "b"], "m": ["M": ["x": ["N": "1"]]]]
        #expect(file.tables[0].items == [["id": ["S": "a"]], second])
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
            return try ExperimentTemplateReader.readTemplate(in: file, home: "eu-west-1")?.request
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
