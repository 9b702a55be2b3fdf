import JSON
import TableTemplates
import Testing

/// Written after public ones: names by stage, a global table with a region for production alone,
/// SAM's short form, and much that is no table.
private let shop = """
    AWSTemplateFormatVersion: '2010-09-09'
    Transform: AWS::Serverless-2016-10-31
    Parameters:
      Stage: {Type: String, AllowedValues: [dev, prod]}
      Prefix: {Type: String, Default: shop}
    Mappings:
      Capacity:
        dev: {Read: 1}
        prod: {Read: 20}
    Conditions:
      IsProd: !Equals [!Ref Stage, prod]
      IsTest: !And [!Not [!Condition IsProd], !Equals [!Ref Prefix, test]]
    Globals:
      Function: {Environment: {Variables: {TABLE: !Ref Orders}}}
    Resources:
      Key: {Type: AWS::KMS::Key}
      Handler:
        Type: AWS::Serverless::Function
        Properties:
          Policies: [{DynamoDBCrudPolicy: {TableName: !Ref Orders}}]
      Orders:
        Type: AWS::DynamoDB::GlobalTable
        DeletionPolicy: Retain
        Properties:
          TableName: !Sub '${Prefix}-orders-${Stage}'
          BillingMode: PAY_PER_REQUEST
          StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
          SSESpecification: {SSEEnabled: true, SSEType: KMS}
          AttributeDefinitions:
            - {AttributeName: pk, AttributeType: S}
            - {AttributeName: placed, AttributeType: N}
          KeySchema:
            - AttributeName: pk
              KeyType: HASH
          GlobalSecondaryIndexes:
            - IndexName: by-date
              KeySchema: [{AttributeName: placed, KeyType: HASH}]
              Projection: {ProjectionType: INCLUDE, NonKeyAttributes: [total]}
          TimeToLiveSpecification: {AttributeName: expires, Enabled: true}
          Replicas:
            - Region: !Ref AWS::Region
              DeletionProtectionEnabled: !If [IsProd, true, false]
              SSESpecification: {KMSMasterKeyId: !GetAtt Key.Arn}
              Tags: [{Key: key, Value: !GetAtt Key.Arn}]
            - !If
              - IsProd
              - Region: eu-west-1
              - !Ref AWS::NoValue
      Sessions:
        Type: AWS::Serverless::SimpleTable
        Properties:
          PrimaryKey: {Name: sid, Type: Number}
          TableName: !Join ['-', [!Ref 'AWS::StackName', sessions]]
      Audit:
        Type: AWS::DynamoDB::Table
        Condition: IsProd
        Properties:
          AttributeDefinitions: [{AttributeName: id, AttributeType: B}]
          KeySchema: [{AttributeName: id, KeyType: HASH}]
          ProvisionedThroughput:
            ReadCapacityUnits: !FindInMap [Capacity, !Ref Stage, Read]
            WriteCapacityUnits: 2
    """

@Suite("Tables of a CloudFormation template") struct TableTemplateTests {
    @Test("names, regions, indexes and times to live come out as the stack would have them")
    func whole() throws {
        let file = try TemplateFolder().read(shop, ["Stage": "prod"])
        #expect(file.tables.map(\.name) == ["shop-orders-prod", "shop-sessions", "Audit"])
        let orders = file.tables[0]
        #expect(orders.regions == ["us-east-1", "eu-west-1"] && orders.expiry == "expires")
        #expect(orders.protected == ["us-east-1"])
        #expect(orders.request["StreamSpecification"]?["StreamEnabled"] == true)
        let projection = orders.request["GlobalSecondaryIndexes"]?.array?.first?["Projection"]
        #expect(projection?["NonKeyAttributes"] == ["total"])
        #expect(orders.ignoredMembers.sorted() == ["KMSMasterKeyId", "Tags"])
        #expect(orders.request["SSESpecification"] == ["Enabled": true, "SSEType": "KMS"])
        #expect(file.tables[1].request["AttributeDefinitions"]?.array?[0]["AttributeType"] == "N")
        let audit = file.tables[2]
        #expect(audit.regions.count == 1, "it is regional beside a global table")
        #expect(audit.request["BillingMode"] == "PROVISIONED")
        #expect(file.notes.contains { $0.hasPrefix("Audit is only in ") })
    }

    @Test("notes report assumed names, skipped tables and ignored properties")
    func notes() throws {
        let notes = try TemplateFolder().read(shop, ["Stage": "dev"]).notes.joined(separator: "\n")
        #expect(notes.contains("skipped Audit: condition IsProd is false"))
        #expect(notes.contains("assuming the stack name shop"))
        let named = try TemplateFolder().read(
            shop,
            ["Stage": "prod", "Audit": "log", "AWS::StackName": "s", "AWS::Region": "ap-south-1"]
        )
        #expect(named.tables.map(\.name) == ["shop-orders-prod", "s-sessions", "log"])
        #expect(named.tables[0].regions == ["eu-west-1", "ap-south-1"])
        let starts = [
            "ignored KMSMasterK", "ignored Tags: Key.", "s-sessions is only", "log is only in ap-",
        ]
        #expect(named.notes.map { String($0.prefix(18)) } == starts)
    }

    @Test("a parameter without a value is reported once, with the flag that sets it")
    func parameters() throws {
        #expect(
            try TemplateFolder().fault(in: shop) == """
                no tables were created
                  template.yaml:25:18: parameter Stage has no default; set it: \
                --parameter Stage=VALUE (dev, prod)
                """
        )
    }

    /// A table whose name is a function, and what stands before the resources.
    private static func table(_ name: String, _ head: String = "") -> String {
        """
        \(head)
        Resources:
          T:
            Type: AWS::DynamoDB::Table
            Properties:
              TableName: \(name)
              AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
              KeySchema: [{AttributeName: id, KeyType: HASH}]
        """
    }

    @Test(
        "intrinsic functions are evaluated",
        arguments: [
            ("!Sub ['${A}-${!B}-${AWS::AccountId}', {A: x1}]", "x1-${B}-000000000000"),
            ("!Select [1, !Split ['-', a1-orders]]", "orders"),
            ("{'Fn::Join': ['.', [abc, !Select ['0', !Ref Names]]]}", "abc.one"),
            ("!If [Never, !GetAtt X.Y, orders]", "orders"),
            ("!If [!Equals [a, a], orders, b]", "orders"), ("!ImportValue shared", "given"),
            ("!FindInMap [M, a, b, {DefaultValue: spare}]", "spare"), ("!!str orders", "orders"),
            ("!Sub ['t-${n}', {n: !Select [1, !Split ['/', /prod/orders]]}]", "t-prod"),
            ("!Join ['', [abc, !Select [0, !Ref Empty]]]", "abc"), ("'null'", "null"),
            ("!Join ['_', !Split [',', 'a,,b,']]", "a__b_"), ("!Join ['-', !Ref Names]", "one-two"),
        ]
    )
    func functions(text: String, name: String) throws {
        let head = """
            Parameters:
              Names: {Type: CommaDelimitedList, Default: 'one , two'}
              Empty: {Type: CommaDelimitedList, Default: ''}
            Conditions: {Never: !Or [!Equals [a, b], !Equals [!Ref AWS::Region, x]]}
            """
        let found = try TemplateFolder().fault(in: Self.table(text, head), ["shared": "given"])
        // Names are looked at by the service's rules.
        let isName = !name.contains("$")
        #expect(isName ? found == "read: [\"\(name)\"]" : found.contains(name), "\(found)")
    }

    @Test(
        "a value that cannot be resolved gives one error with its cause",
        arguments: [
            (
                "!GetAtt Other.Name",
                "Other.Name can be resolved only on AWS; set it: --parameter Other.Name="
            ),
            ("!Sub '${Nobody}'", "Nobody can be resolved only on AWS"),
            ("!Base64 x", "Fn::Base64 is not supported"),
            ("!If [Nowhere, a, b]", "the template has no condition Nowhere"),
            ("!Ref Path", "parameter Path comes from SSM"), ("[a]", "TableName is a list"),
            ("!If [Round, a, b]", "are circular"), ("!If [Round, a]", "takes 3 values"),
        ]
    )
    func unknown(text: String, message: String) throws {
        let head = """
            Parameters: {Path: {Type: 'AWS::SSM::Parameter::Value<String>', Default: /x}}
            Conditions: {Round: !Not [!Condition Round]}
            """
        let found = try TemplateFolder().fault(in: Self.table(text, head))
        #expect(found.contains(message) && found.split(separator: "\n").count == 2, "\(found)")
    }

    @Test("the CDK's older construct has replicas as resources of their own")
    func development() throws {
        let text = """
            {"Resources": {
              "CartsEE95721F": {"Type": "AWS::DynamoDB::Table", "Properties": {
                "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
                "BillingMode": "PAY_PER_REQUEST",
                "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}},
              "CartsReplica1": {"Type": "Custom::DynamoDBReplica", "Properties": {
                "ServiceToken": {"Fn::GetAtt": ["Provider", "Outputs.Arn"]},
                "TableName": {"Ref": "CartsEE95721F"}, "Region": "ap-south-1"},
                "Condition": "IsElsewhere"},
              "Topic": {"Type": "AWS::SNS::Topic"}},
            "Conditions": {"IsElsewhere":
              {"Fn::Not": [{"Fn::Equals": ["ap-south-1", {"Ref": "AWS::Region"}]}]}}}
            """
        let table = try TemplateFolder().read(text, as: "Shop.template.json").tables[0]
        #expect(table.name == "CartsEE95721F" && table.regions == ["us-east-1", "ap-south-1"])
    }
}
