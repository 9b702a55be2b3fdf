import CommandKit
import Primitives
import Services
import TableTemplates
import UserText
import YAML

/// Reads a function's code, layers, variables and limits.
extension FunctionTemplateReader {
    func readFunction(_ resource: Resource, name: String) throws(ValueError) -> FunctionDefinition {
        func global(_ key: String) -> TemplateValue? {
            resource.isSAM ? self.global(key, of: "Function") : nil
        }
        func property(_ key: String) -> TemplateValue? { self.property(key, ofFunction: resource) }
        let skip = "To run without it, give \(self.service.name) the key skip: [\(resource.id)]"
        guard let runtimeName = try self.text(of: property("Runtime")),
            try self.text(of: property("PackageType")) != "Image"
        else {
            let message = "\(resource.id) has no Runtime, and Atoll runs no container images"
            throw self.makeError(at: resource.value, message, hint: skip)
        }
        var function = FunctionDefinition(
            id: resource.id,
            name: name,
            runtime: runtimeName.hasPrefix("python")
                ? .python : runtimeName.hasPrefix("nodejs") ? .node : .executable,
            runtimeName: runtimeName,
            handler: try self.text(of: property("Handler")) ?? "",
            folder: ""
        )
        let code = try self.evaluate(resource["Code"])
        function.inlineCode = try self.text(of: resource["InlineCode"] ?? code?["ZipFile"])
        let location = property("CodeUri") ?? resource["Code"]
        if function.inlineCode == nil {
            function.folder = try self.readFolder(location, of: resource, hint: skip)
        }
        location?.dismiss()
        for list in Self.merging(global("Layers"), with: resource["Layers"]) {
            for node in try self.evaluate(list)?.elements ?? [] {
                function.layers += try self.readLayer(node, hint: skip)
            }
        }
        function.variables = try self.readVariables(
            in: Self.merging(global("Environment"), with: resource["Environment"])
        )
        let seconds = try self.integer(of: property("Timeout"), named: "Timeout", in: 1...1_800)
        function.timeout = seconds.map { .seconds(UInt64($0)) } ?? function.timeout
        function.memoryMegabytes =
            try self.integer(of: property("MemorySize"), named: "MemorySize", in: 128...32_768)
            ?? function.memoryMegabytes
        let reserved = "ReservedConcurrentExecutions"
        function.reservedConcurrency =
            try self.integer(of: property(reserved), named: reserved, in: 0...1_000_000)
        if let problem = function.findMissingCode() {
            throw self.makeError(
                at: property("Handler") ?? resource.value,
                "\(resource.id) (\(runtimeName)) \(problem)",
                hint:
                    "Atoll builds nothing. After \"sam build\", use .aws-sam/build/template.yaml. "
                    + skip
            )
        }
        function.role = self.readRole(of: resource)
        self.stack.retries[resource.id] = self.readRetries(of: resource)
        resource.isUsed = true
        return function
    }

    /// Finds the folder or archive of a function or a layer; the CDK names it in the metadata.
    private func readFolder(_ node: TemplateValue?, of resource: Resource, hint: String)
        throws(ValueError) -> String
    {
        let location = try self.evaluate(node)
        var path = resource.value["Metadata"]?["aws:asset:path"]?.text ?? location?.text
        if path == nil, let key = try self.localText(of: location?["S3Key"]), key.hasSuffix(".zip")
        {
            // The CDK leaves a folder beside the template, and `serverless package` an archive.
            let archive = String(key.reversed().prefix { $0 != "/" }.reversed())
            path = ["asset." + key.dropLast(4), "asset." + key, archive].first {
                Files.exists(self.localPath($0))
            }
        }
        let position = node ?? resource.value
        guard let path = location == nil ? path ?? "." : path, !path.hasPrefix("s3://") else {
            throw self.makeError(
                at: position,
                "the code of \(resource.id) is in S3; use the template from before its packaging",
                hint: hint
            )
        }
        let folder = self.localPath(path)
        // SAM packages a single source file as the only file of the function's folder.
        if Files.size(folder) > 0, [".py", ".js", ".mjs", ".cjs"].contains(where: folder.hasSuffix)
        {
            return Files.parentDirectory(of: folder)
        }
        if Files.isDirectory(folder) || self.checkedArchives.contains(folder) { return folder }
        do { _ = try CodeArchive(folder) } catch {
            let problem = Files.exists(folder) ? error.message : "does not exist"
            let message = "the code of \(resource.id), \(folder), \(problem)"
            throw self.makeError(at: position, message, hint: hint)
        }
        self.checkedArchives.insert(folder)
        return folder
    }

    private func readLayer(_ node: TemplateValue, hint: String) throws(ValueError) -> [String] {
        let arn: String?
        do { arn = try self.text(of: node) } catch {
            guard error.isKnownOnlyOnAWS else { throw error }
            return []
        }
        guard let arn else { return [] }
        guard let layer = self.layers[arn] else {
            let name = arn.split(separator: ":").dropFirst(6).first.map(String.init) ?? arn
            node.reject(because: "the templates do not define the layer \(name)")
            return []
        }
        let owner = self.current
        defer { self.current = owner }
        self.current = layer.index
        let location = layer["ContentUri"] ?? layer["Content"]
        let folder = try self.readFolder(location, of: layer, hint: hint)
        location?.dismiss()
        layer.isUsed = true
        return [folder]
    }

    /// Returns the lists or mappings that SAM merges, with that of `Globals` first.
    ///
    /// If either is an intrinsic function, the resource's own value replaces the other.
    static func merging(_ global: TemplateValue?, with own: TemplateValue?) -> [TemplateValue?] {
        guard global?.isIntrinsic == true || own?.isIntrinsic == true else { return [global, own] }
        if own != nil { global?.markOverridden() }
        return [own ?? global]
    }

    /// Merges the `Environment` properties; the service's `env` replaces their variables.
    private func readVariables(in environments: [TemplateValue?]) throws(ValueError) -> [String:
        String]
    {
        var entries: [String: TemplateValue] = [:]
        let mappings = try environments.map { (node) throws(ValueError) in
            try self.evaluate(node)?["Variables"]
        }
        for mapping in Self.merging(mappings.dropLast().first ?? nil, with: mappings.last ?? nil) {
            for entry in try self.evaluate(mapping)?.entries ?? [] {
                entries.updateValue(entry.value, forKey: entry.key)?.markOverridden()
            }
        }
        var variables: [String: String] = [:]
        for (name, node) in entries.sorted(by: { $0.key < $1.key }) {
            guard self.service.environment[name] == nil else {
                node.dismiss()
                continue
            }
            do { variables[name] = try self.resolvingDynamicReferences(in: node) } catch {
                guard error.isKnownOnlyOnAWS else { throw error }
                variables[name] = "unknown-" + name
                node.reject(because: "it gets a placeholder, because " + error.error.message)
            }
            // YAML reads an unquoted `True` as a Boolean, which is deployed in lower case.
            if !node.node.isQuoted, let flag = node.text?.lowercased(), Bool(flag) != nil {
                variables[name] = flag
            }
            guard VariableText.isName(name), variables[name]?.utf8.contains(0) != true else {
                throw self.makeError(at: node, "\(name) cannot be an environment variable")
            }
        }
        return variables
    }
}
