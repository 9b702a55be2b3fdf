import CommandKit
import Primitives
import Services
import Topology
import UserText

/// Writes the folder from which a ``FunctionHost`` runs one copy.
struct CopyPackager {
    let service: FunctionService
    let region: String
    /// The copy's variables.
    let environment: ClientEnvironment
    let folder: String
    /// See ``HostManifest/eventPort``.
    let eventPort: UInt16

    private static let endpointPrefix = "AWS_ENDPOINT_URL"
    private static let proxyVariables = ["http_proxy", "https_proxy", "all_proxy", "no_proxy"]

    /// Writes the runtime clients and the inline and archived code, and returns the manifest.
    ///
    /// `endpoints` has the port of each function's own DynamoDB endpoint.
    func write(_ stack: FunctionStack, port: UInt16, endpoints: [String: UInt16])
        throws(ClusterError) -> HostManifest
    {
        func makeError(_ error: FileError) -> ClusterError {
            ClusterError(error.description, hint: "Check free disk space: df -h .")
        }
        do { try Files.remove(self.folder) } catch { throw makeError(error) }
        var stack = stack
        stack.functions = try self.unpackArchives(of: stack.functions)
        do { return try self.writeFiles(stack, port: port, endpoints: endpoints) } catch {
            throw makeError(error)
        }
    }

    private func writeFiles(_ stack: FunctionStack, port: UInt16, endpoints: [String: UInt16])
        throws(FileError) -> HostManifest
    {
        try Files.createPrivateDirectory(self.folder)
        for name in EmbeddedFiles.names where name.hasPrefix("runtimes/") {
            try Files.write(
                EmbeddedFiles.bytes(of: name),
                to: self.folder + name.drop { $0 != "/" }
            )
        }
        var functions = stack.functions
        let triggered = stack.triggeredFunctions
        for index in functions.indices {
            try self.writeInlineCode(of: &functions[index], number: index)
            functions[index].startsOnDemand = !triggered.contains(functions[index].id)
            functions[index].command = self.makeCommand(of: functions[index])
            functions[index].variables =
                self.makeVariables(of: functions[index], endpoint: endpoints[functions[index].id])
            try self.addTemporaryFolder(to: &functions[index], number: index)
        }
        return HostManifest(
            region: self.region,
            port: port,
            invocationPort: self.environment.invocationPort,
            eventPort: self.eventPort,
            concurrency: self.service.settings.concurrency,
            functions: functions,
            routes: stack.routes,
            removedVariables: self.removedVariables
        )
    }

    /// Keeps a function from finding the temporary files of another function or region.
    private func addTemporaryFolder(to function: inout FunctionDefinition, number: Int)
        throws(FileError)
    {
        guard self.service.service.environment["TMPDIR"] == nil else { return }
        let folder = "\(Self.archivesFolder(in: self.folder))/tmp-\(number)"
        try Files.createDirectory(folder)
        function.variables["TMPDIR"] = function.variables["TMPDIR"] ?? folder
    }

    private func writeInlineCode(of function: inout FunctionDefinition, number: Int)
        throws(FileError)
    {
        guard let code = function.inlineCode.take() else { return }
        function.folder = "\(Self.archivesFolder(in: self.folder))/inline-\(number)"
        try Files.createDirectory(function.folder)
        let file = function.runtime == .python ? "/index.py" : "/index.js"
        try Files.write(Array(code.utf8), to: function.folder + file)
        // Without this file, Node.js would use the module type of the user's project.
        try Files.write(Array("{}".utf8), to: function.folder + "/package.json")
    }

    /// Returns the functions with a folder in place of each archive, which is unpacked once.
    private func unpackArchives(of functions: [FunctionDefinition]) throws(ClusterError)
        -> [FunctionDefinition]
    {
        var folders: [String: String] = [:]
        for path in functions.flatMap({ ($0.inlineCode == nil ? [$0.folder] : []) + $0.layers })
        where folders[path] == nil && !Files.isDirectory(path) {
            let archive: CodeArchive
            do { archive = try CodeArchive(path) } catch { throw ClusterError(error) }
            let folder = "\(Self.archivesFolder(in: self.folder))/\(folders.count)"
            try archive.unpack(into: folder)
            folders[path] = folder
        }
        return functions.map { function in
            var function = function
            function.folder = folders[function.folder] ?? function.folder
            function.layers = function.layers.map { folders[$0] ?? $0 }
            return function
        }
    }

    /// Returns the folder with a copy's unpacked and inline code, which is deleted after the run.
    static func archivesFolder(in folder: String) -> String { folder + "/archives" }

    private func makeCommand(of function: FunctionDefinition) -> [String] {
        guard let interpreter = self.service.interpreter(of: function) else {
            return [function.executablePath ?? function.handler]
        }
        guard function.runtime == .node else {
            return [interpreter, self.folder + "/atoll_runtime.py"]
        }
        let client = function.folder + "/node_modules/.bin/aws-lambda-ric"
        let preload = [interpreter, "--require", self.folder + "/preload.cjs"]
        return preload
            + (Files.exists(client) ? [client, function.handler] : [self.folder + "/runtime.cjs"])
    }

    /// The inherited variables that bypass the function's guard, unless the service sets them.
    ///
    /// The gateway's Lambda endpoint has no `Invoke`, which the function's own port serves.
    private var removedVariables: [String] {
        let names = self.environment.lines.map { String($0.prefix { $0 != "=" }) }
        return names.filter { name in
            guard self.service.service.environment[name] == nil else { return false }
            let isLocal = ["127.0.0.1:", "localhost:"].contains { host in
                ["http://", "https://"].contains {
                    self.environment[name]?.hasPrefix($0 + host) == true
                }
            }
            return Self.proxyVariables.contains(name.lowercased())
                || name.hasPrefix(Self.endpointPrefix) && !isLocal
                || [Self.endpointPrefix, Self.endpointPrefix + "_LAMBDA"].contains(name)
        }
    }

    private func makeVariables(of function: FunctionDefinition, endpoint: UInt16?) -> [String:
        String]
    {
        var variables = function.variables
        let shared = self.environment["AWS_ENDPOINT_URL_DYNAMODB"] ?? ""
        let removed = self.removedVariables
        for name in self.environment.lines.map({ String($0.prefix { $0 != "=" }) })
        where self.service.service.environment[name] == nil {
            guard let endpoint, name.hasPrefix(Self.endpointPrefix),
                self.environment[name] == shared, !removed.contains(name),
                let colon = shared.lastIndex(of: ":")
            else { continue }
            variables[name] = "\(shared[..<colon]):\(endpoint)"
        }
        for name in ["no_proxy", "NO_PROXY"] where self.service.service.environment[name] == nil {
            variables[name] = "127.0.0.1,localhost,::1"
        }
        // Few machines have Lambda's locale, and `LC_ALL` still gives its encoding.
        for (name, value) in ["TZ": ":UTC", "LANG": "en_US.UTF-8", "LC_ALL": "C.UTF-8"]
        where variables[name] == nil && self.service.service.environment[name] == nil {
            variables[name] = value
        }
        // Lambda does not set this for a custom runtime.
        if let name = function.runtimeName, !name.hasPrefix("provided") {
            variables["AWS_EXECUTION_ENV"] = "AWS_Lambda_" + name
        }
        func extend(_ name: String, with paths: [String]) {
            let all = paths + [variables[name] ?? self.environment[name] ?? ""]
            variables[name] = all.filter { !$0.isEmpty }.joined(separator: ":")
        }
        // A later layer overrides an earlier one. A layer that SAM builds has its code at the top.
        let layers = function.layers.reversed()
        extend("PATH", with: layers.map { $0 + "/bin" }.filter(Files.isDirectory))
        if function.runtime == .python {
            extend("PYTHONPATH", with: layers.flatMap(Self.pythonFolders))
        }
        if function.runtime == .node {
            extend(
                "NODE_PATH",
                with: layers.flatMap { [$0 + "/nodejs/node_modules", $0 + "/node_modules"] }
            )
        }
        return variables.merging([
            "_HANDLER": function.handler, "LAMBDA_TASK_ROOT": function.folder,
            "ATOLL_LAYERS": layers.joined(separator: ":"),
            "AWS_LAMBDA_FUNCTION_NAME": function.name,
            "AWS_LAMBDA_FUNCTION_MEMORY_SIZE": "\(function.memoryMegabytes)",
            "AWS_LAMBDA_FUNCTION_VERSION": "$LATEST", "AWS_LAMBDA_INITIALIZATION_TYPE": "on-demand",
            "AWS_LAMBDA_LOG_GROUP_NAME": "/aws/lambda/" + function.name,
            "AWS_LAMBDA_LOG_STREAM_NAME": "[$LATEST]" + self.region,
        ]) { $1 }
    }

    private static func pythonFolders(of layer: String) -> [String] {
        let root = layer + "/python"
        guard Files.isDirectory(root) else { return [layer] }
        return [root]
            + Files.entryNames(in: root + "/lib").map { "\(root)/lib/\($0)/site-packages" }
    }
}

extension ClientEnvironment {
    /// The port on which the copy with these variables receives stream events.
    var invocationPort: UInt16 {
        guard let port = self[FunctionSettings.invocationPortVariable].flatMap({ UInt16($0) })
        else {
            preconditionFailure("a copy of functions has no port for stream events")
        }
        return port
    }
}
