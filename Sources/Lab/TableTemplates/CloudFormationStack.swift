import CommandKit
import JSON
import UserText
import YAML

/// A file to read, and what is known about its CloudFormation stack.
struct CloudFormationStack {
    /// The decisions of ``DeployedTables`` about a stack in one region, by logical ID.
    struct Tables {
        var region: String
        var names: [String: String] = [:]
        /// The tables that the same template creates in an earlier region.
        var existing: Set<String> = []
        /// The tables without replicas that only this region creates.
        var regional: Set<String> = []
    }

    var path: String
    var name: String
    /// The text of a definition that is in no file.
    var content: [UInt8]?
    var isNameAssumed = false
    var region: String?
    /// Whether a table without replicas is only in the stack's region, rather than in all.
    var confinesTables = false
    /// The regions to which a Serverless plugin replicates every table.
    var replicaRegions: [String] = []
    /// The ID of a nested stack's resource in its parent.
    var logicalID: String?
    /// The parameters that a nested stack gets from its parent.
    var parameters: [String: String] = [:]
    /// The reason that the parent could not evaluate each of the other parameters that it passes.
    var unknownParameters: [String: String] = [:]
    /// The names that the parent looked up to evaluate the parameters.
    var parentNames: Set<String> = []
    /// Nil unless a service runs the stack's functions.
    var deployedTables: Tables?

    var resolvedPath: String { Files.resolvingSymlinks(Files.absolutePath(self.path)) }

    /// The resolved path of the copy that `sam build` makes, if this is SAM's default template.
    var builtPath: String? {
        let name = self.path.split(separator: "/").last
        guard ["template.yaml", "template.yml", "template.json"].contains(name ?? "") else {
            return nil
        }
        let folder = Files.parentDirectory(of: Files.absolutePath(self.path))
        return Files.resolvingSymlinks(folder + "/.aws-sam/build/template.yaml")
    }

    private static let foldersMax = 100

    /// Returns the stacks of a file, a `cdk.out` folder, or a folder of Serverless packages.
    static func findStacks(at path: String) throws(InputError) -> [CloudFormationStack] {
        guard Files.isDirectory(path) else { return [self.resolve(file: path)] }
        let prefix = path.hasSuffix("/") ? path : path + "/"
        let packaged = prefix + ServerlessPackage.templateName
        if Files.exists(packaged) { return [self.resolve(file: packaged)] }
        let packages = ServerlessPackage.findStacks(below: prefix)
        if !packages.isEmpty, !Files.exists(prefix + "manifest.json") { return packages }
        var (stacks, folders, visited) = ([CloudFormationStack](), [path], 0)
        while visited < folders.count {
            let folder = folders[visited]
            visited += 1
            guard Files.exists(folder + "/manifest.json") else {
                let hint = "Pass the files in it, the CDK's cdk.out, or .serverless."
                throw InputError(folder, "is a folder without a manifest.json", hint: hint)
            }
            let manifest = try self.readManifest(in: folder)
            stacks += manifest.stacks
            folders += manifest.folders
            guard folders.count <= self.foldersMax else {
                throw InputError(path, "has more than \(self.foldersMax) stages", hint: "")
            }
        }
        return stacks
    }

    /// Returns the one stack of a file, or the stacks of a folder that can be in the region.
    static func findStacks(at path: String, in region: String) throws(InputError)
        -> [CloudFormationStack]
    {
        try self.findStacks(at: path).filter { $0.path == path || $0.region ?? region == region }
    }

    /// Looks a file up in the CDK's manifest beside it, or assumes a name for its stack.
    private static func resolve(file path: String) -> CloudFormationStack {
        var parts: [String] = []
        for part in Files.absolutePath(path).split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(String(part)) }
        }
        if let file = parts.last, file.hasSuffix(".template.json"),
            let manifest = try? self.readManifest(
                in: Files.parentDirectory(of: Files.absolutePath(path))
            ),
            let stack = manifest.stacks.first(where: { $0.path.hasSuffix("/" + file) })
        {
            return CloudFormationStack(path: path, name: stack.name, region: stack.region)
        }
        if let package = ServerlessPackage(template: path) {
            return CloudFormationStack(path: path, name: package.stackName)
        }
        let name = parts.last?.split(separator: ".").first.map(String.init) ?? "stack"
        let isGeneric = ["template", "packaged"].contains(name) && parts.count > 1
        return CloudFormationStack(
            path: path,
            name: isGeneric ? parts[parts.count - 2] : name,
            isNameAssumed: true
        )
    }

    /// Returns the stacks of a cloud assembly, and the folders of its stages.
    private static func readManifest(
        in folder: String
    ) throws(InputError) -> (stacks: [CloudFormationStack], folders: [String]) {
        let prefix = folder.hasSuffix("/") ? folder : folder + "/"
        let file = try TextFile(prefix + "manifest.json", limit: TemplateDocument.limit)
        var (stacks, folders) = ([CloudFormationStack](), [String]())
        for artifact in try TemplateDocument.parse(file)["artifacts"]?.entries ?? [] {
            let properties = artifact.value["properties"]
            if let name = properties?["directoryName"]?.text { folders.append(prefix + name) }
            guard let template = properties?["templateFile"]?.text else { continue }
            // The environment is `aws://ACCOUNT/REGION`.
            let region = artifact.value["environment"]?.text?.split(separator: "/").last
            stacks.append(
                CloudFormationStack(
                    path: prefix + template,
                    name: properties?["stackName"]?.text ?? artifact.key,
                    region: region == "unknown-region" ? nil : region.map(String.init),
                    confinesTables: true
                )
            )
        }
        return (stacks, folders)
    }
}
