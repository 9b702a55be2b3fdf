import JSON
import TableTemplates
import Testing
import UserText

@Suite("Stacks") struct StackTests {
    private func nested(_ id: String, file: String, stage: String) -> String {
        "\(id): {Type: 'AWS::CloudFormation::Stack', "
            + "Properties: {TemplateURL: \(file), Parameters: {Stage: \(stage)}}}"
    }

    private let child = template(
        "TableName: !Sub '${Stage}-orders'",
        head: "Parameters: {Stage: {Default: dev}}"
    )

    @Test("parameters pass down through every use of a nested template", arguments: [false, true])
    func inheritance(isReversed: Bool) throws {
        let folder = try TemplateFolder()
        let head = "Parameters: {Stage: {Default: test}}\nResources:\n  "
        let uses = ["a", "b"].map { self.nested($0, file: "c.yml", stage: "!Sub '${Stage}-\($0)'") }
        let paths = [
            try folder.write(
                head + self.nested("M", file: "m.yml", stage: "!Ref Stage"),
                as: "p.yml"
            ),
            try folder.write(head + uses.joined(separator: "\n  "), as: "m.yml"),
            try folder.write(self.child, as: "c.yml"),
        ]
        let file = try folder.read(paths: isReversed ? paths.reversed() : paths, ["Stage": "prod"])
        #expect(file.tables.map(\.name) == ["prod-a-orders", "prod-b-orders"])
    }

    @Test("a value that the parent cannot evaluate is noted, and an option supplies it")
    func unknownValue() throws {
        let folder = try TemplateFolder()
        let parent = "Resources:\n  " + self.nested("C", file: "c.yml", stage: "!ImportValue env")
        let paths = [
            try folder.write(parent, as: "p.yml"), try folder.write(self.child, as: "c.yml"),
        ]
        #expect(try folder.read(paths: paths).notes.contains { $0.contains("--parameter env=") })
        for name in ["env", "Stage"] {
            let file = try folder.read(paths: paths, [name: "prod"])
            #expect(file.tables.map(\.name) == ["prod-orders"])
            #expect(!file.notes.contains { $0.contains("--parameter") })
        }
    }

    @Test("the Serverless plugin's regions get replicas, or a note")
    func serverlessReplicas() throws {
        let text = """
            service: a
            provider: {region: us-east-1}
            plugins: [serverless-create-global-dynamodb-table]
            custom: {globalTables: {regions: [eu-west-1, sa-east-1]}}
            resources: {Resources: {Notes: {Type: 'AWS::Serverless::SimpleTable'}}}
            """
        let file = try TemplateFolder().read(text)
        #expect(file.tables.map(\.regions) == [["us-east-1", "eu-west-1"]])
        #expect(file.notes.contains { $0.hasPrefix("skipped 'sa-east-1'") })
    }

    @Test(
        "a stack's region is one that its global table lists once",
        arguments: [
            ("{Region: eu-west-2}, {Region: eu-west-3}", ["eu-west-2", "eu-west-3"]),
            ("{Region: eu-west-2}, {Region: us-east-1}", ["us-east-1", "eu-west-2"]),
            ("{Region: !Ref 'AWS::Region'}, {Region: us-east-1}", ["us-west-2", "us-east-1"]),
        ]
    )
    func regions(replicas: String, expected: [String]) throws {
        let folder = try TemplateFolder()
        let path = try folder.write(
            template("Replicas: [\(replicas)]", type: "GlobalTable"),
            as: "t.yml"
        )
        withExtendedLifetime(folder) {
            #expect(StackRegions.find(in: [path], home: nil, parameters: [:]) == expected)
        }
    }

    @Test("an unknown subnet becomes a placeholder, but an unknown table is an error")
    func placeholders() throws {
        let resources = [("Net", "ec2:subnet"), ("Data", "dynamodb:global-table")].map { id, type in
            "\n  \(id): {Type: 'AWS::FIS::ExperimentTemplate', Properties: {Targets: "
                + "{t: {ResourceType: 'aws:\(type)', ResourceArns: [!ImportValue x]}}}}"
        }
        let file = try TextFile(name: "f", utf8: Array(("Resources:" + resources.joined()).utf8))
        func read(_ id: String?) throws(InputError) -> JSONValue? {
            try ExperimentTemplateReader.readTemplate(in: file, home: "us-east-1", id: id)?.request
        }
        #expect(try read("Net")?["targets"]?["t"]?["resourceArns"] == ["{{line 2}}"])
        for (id, fix) in [("Data", "--parameter x="), (nil, "f#Net"), ("No", "it has Net, Data")] {
            let error = #expect(throws: InputError.self) { try read(id) }
            #expect(error?.message.contains(fix) == true)
        }
    }
}
