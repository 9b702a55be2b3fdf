import CommandKit
import UserText
import YAML

/// The `.tf` files beside a plan, which have the expressions that the plan's JSON omits.
///
/// A plan lists only the references of a value that is unknown until apply. It omits local values,
/// and even the names of a function's variables if one of them is unknown.
struct TerraformSources {
    private let folder: String
    private let file: TerraformFile
    /// The attributes of each module that was read, by the module's path.
    private var modules: [[String]: [[String]: TerraformExpression]] = [:]

    static let limit = FileSizeLimit("a Terraform file", mebibytes: 1)
    private static let filesMax = 500

    init(besidePlanAt path: String, _ file: TerraformFile) {
        self.folder = Files.parentDirectory(of: Files.absolutePath(path))
        self.file = file
    }

    /// Throws for a `.tf` file, or a folder that has some and no stacks.
    static func rejectSource(at path: String) throws(InputError) {
        let names = Files.isDirectory(path) ? Files.entryNames(in: path) : [path]
        guard names.contains(where: { $0.hasSuffix(".tf") }),
            !names.contains("manifest.json"), !names.contains(ServerlessPackage.templateName)
        else { return }
        throw InputError(
            path,
            "is Terraform source, and Atoll needs its plan",
            hint: "Create plan.json and name that: terraform plan -out plan && "
                + "terraform show -json plan > plan.json"
        )
    }

    /// Resolves a path as Terraform does, against the root module.
    func resolve(_ path: String) -> String { path.hasPrefix("/") ? path : self.folder + "/" + path }

    /// The workspace that `terraform workspace select` chose last.
    var workspace: String {
        let file = try? TextFile(self.resolve(".terraform/environment"), limit: Self.limit)
        return file.map { String(decoding: $0.bytes, as: UTF8.self)[...].trimmed } ?? "default"
    }

    func exists(_ path: String) -> Bool { Files.exists(self.resolve(path)) }

    /// Returns a module's folder relative to the root module, or nil if it is not installed.
    func findFolder(of module: [String]) -> String? {
        guard !module.isEmpty else { return "." }
        let source = self.file.blocks[module]?["source"]?.text ?? ""
        if source.hasPrefix("./") || source.hasPrefix("../") {
            return self.findFolder(of: module.dropLast(2)).map { $0 + "/" + source }
        }
        let key = stride(from: 1, to: module.count, by: 2).map { module[$0] }.joined(separator: ".")
        let list = try? StackTemplate.parseDocument(
            at: self.folder + "/.terraform/modules/modules.json"
        )
        return list?["Modules"]?.elements.first { $0["Key"]?.text == key }?["Dir"]?.text
    }

    /// Returns an attribute, such as `["locals", "name"]`, of a module such as `["module", "a"]`.
    mutating func findExpression(_ path: [String], in module: [String]) -> TerraformExpression? {
        if self.modules[module] == nil { self.modules[module] = self.readModule(module) }
        return self.modules[module]?[path]
    }

    /// Returns the path of the region of the AWS provider with an alias, which may be empty.
    static func regionPath(ofProvider alias: String) -> [String] { ["#region", alias] }

    private func readModule(_ module: [String]) -> [[String]: TerraformExpression] {
        guard let relative = self.findFolder(of: module) else { return [:] }
        let folder = self.resolve(relative)
        let names = Files.entryNames(in: folder).filter { $0.hasSuffix(".tf") }.sorted()
        var attributes: [[String]: TerraformExpression] = [:]
        for name in names.prefix(Self.filesMax) where Files.size(folder + "/" + name) > 0 {
            guard let text = try? TextFile(folder + "/" + name, limit: Self.limit) else { continue }
            let isOverride = name == "override.tf" || name.hasSuffix("_override.tf")
            var own = TerraformParser.parseAttributes(in: text.bytes)
            for (path, region) in own
            where path.count == 4 && path.starts(with: ["provider", "aws"]) && path[3] == "region" {
                var alias = ""
                if case .text(let text) = own[path.dropLast() + ["alias"]] { alias = text }
                own[Self.regionPath(ofProvider: alias)] = region
            }
            attributes.merge(own) { isOverride ? $1 : $0 }
        }
        return attributes
    }
}
