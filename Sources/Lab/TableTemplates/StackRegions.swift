import CommandKit
import UserText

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
