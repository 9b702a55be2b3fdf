import CommandKit
import UserText
public import YAML

/// Finds the regions that table files need, before there is a cluster.
public enum StackRegions {
    /// Returns the stack's region, then those of its other replicas, then those of its witnesses.
    ///
    /// Without `home`, the stack's region is one that each global table lists exactly once, as
    /// CloudFormation requires. The result is empty if the files name no region.
    public static func find(in paths: [String], home: String?, parameters: [String: String])
        -> [String]
    {
        let usual = home ?? "us-east-1"
        var best = (
            home: usual,
            tables: self.readDeclaredRegions(paths, home: usual, parameters: parameters)
        )
        guard let first = best.tables.first else { return [] }
        for candidate in home == nil
            ? [usual] + first.replicas.prefix(3) + ["us-west-2", "us-east-2"] : []
        {
            let tables = self.readDeclaredRegions(paths, home: candidate, parameters: parameters)
            let fits = tables.allSatisfy { $0.replicas.count(where: { $0 == candidate }) == 1 }
            guard fits, !tables.isEmpty else { continue }
            best = (candidate, tables)
            break
        }
        var seen: Set<String> = []
        let all = [best.home] + best.tables.flatMap(\.replicas) + best.tables.flatMap(\.witnesses)
        return all.filter { seen.insert($0).inserted }
    }

    /// Returns the regions that the manifest of a `cdk.out` folder gives its stacks.
    ///
    /// For a Terraform plan or state, they are the regions of its functions.
    public static func findPinned(in path: String) -> [String] {
        let regions =
            ((try? CloudFormationStack.findStacks(at: path)) ?? []).compactMap(\.region)
            + TerraformStack.findFunctionRegions(at: path)
        var seen: Set<String> = []
        return regions.filter { seen.insert($0).inserted }
    }

    /// Returns the regions that a template's conditions compare with the stack's own.
    public static func findCompared(in path: String, parameters: [String: String]) -> [String] {
        guard let root = try? StackTemplate.parseDocument(at: path) else { return [] }
        var settings = TableDefinitionFile.Settings(regions: [""])
        settings.parameters = parameters
        var reader = TableFileReader(path: path, settings: settings)
        _ = reader.registerTemplate(root, CloudFormationStack(path: path, name: ""))
        var seen: Set = [""]
        return self.findComparedValues(in: root["Conditions"])
            .compactMap { try? reader.functions.evaluateString($0) }
            .filter { seen.insert($0).inserted }
    }

    /// Returns the parameters that a template uses as regions; first those in its conditions.
    public static func findRegionParameters(in root: YAMLNode) -> [String] {
        let replicas = (root["Resources"]?.entries ?? []).flatMap {
            $0.value["Properties"]?["Replicas"]?.elements ?? []
        }
        let values =
            self.findComparedValues(in: root["Conditions"]) + replicas.compactMap { $0["Region"] }
        var seen: Set = ["AWS::Region"]
        return values.compactMap { $0["Ref"]?.text }.filter { seen.insert($0).inserted }
    }

    private static func findComparedValues(in node: YAMLNode?) -> [YAMLNode] {
        guard let node else { return [] }
        let sides = node["Fn::Equals"]?.elements ?? []
        let others = sides.filter { $0["Ref"]?.text != "AWS::Region" }
        guard others.count == sides.count else { return others }
        return (node.entries.map(\.value) + node.elements).flatMap {
            self.findComparedValues(in: $0)
        }
    }

    /// Ignores errors, which the caller gets when it reads the tables for these regions.
    private static func readDeclaredRegions(
        _ paths: [String],
        home: String,
        parameters: [String: String]
    )
        -> [TableFileReader.DeclaredRegions]
    {
        var settings = TableDefinitionFile.Settings(regions: [home])
        (settings.parameters, settings.fallbackRegion) = (parameters, home)
        let stacks = (try? TableDefinitionFile.findStacks(at: paths, settings: &settings)) ?? []
        return stacks.flatMap { stack in
            var reader = TableFileReader(stack: stack, settings: settings)
            try? reader.readTables(
                in: TextFile(stack.path, limit: TemplateDocument.limit),
                stack: stack
            )
            return reader.declaredRegions.filter { !$0.replicas.isEmpty }
        }
    }
}
