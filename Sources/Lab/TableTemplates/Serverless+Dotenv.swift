import CommandKit
import OperatingSystem
import UserText
import YAML

/// Reads the `.env` files beside `serverless.yml`.
extension TableFileReader {
    /// Loads the variables of the files that the Serverless Framework would load.
    mutating func loadDotenvFiles(_ service: ServerlessConfig) {
        for name in self.findDotenvFiles(service).reversed() {
            let file: TextFile
            do throws(InputError) {
                let limit = FileSizeLimit("a .env file", mebibytes: 1)
                let path = service.folder + "/" + name
                file = try TextFile(path, limit: limit, encoding: service.encoding)
            } catch {
                self.reportUnreadable(at: service.root, name, reason: error.description)
                continue
            }
            for (key, value) in Self.parseDotenv(file.text) {
                self.functions.service?.dotenv[key] = (value, name)
            }
        }
    }

    /// Returns the names of the files to load; earlier ones take precedence.
    ///
    /// Before version 4, the framework needs `useDotenv` and loads only the first file.
    private mutating func findDotenvFiles(_ service: ServerlessConfig) -> [String] {
        func existing(_ names: [String]) -> [String] {
            names.filter {
                let path = service.folder + "/" + $0
                return Files.exists(path) && !Files.isDirectory(path)
            }
        }
        let root = service.root
        let stage = (try? self.functions.evaluateString(root.makeScalar("${sls:stage}"))) ?? "dev"
        let isOld = root["frameworkVersion"]?.text?.first(where: \.isNumber).map("123".contains)
        let isOn = root["useDotenv"].map { $0.text != "false" } ?? (isOld != true)
        var names = isOn ? existing([".env.\(stage)", ".env"]) : []
        if isOld == true { names = Array(names.prefix(1)) }
        guard service.plugins.contains("serverless-dotenv-plugin") else { return names }
        let given = getenv("NODE_ENV").map { String(cString: $0) }
        let own = ".env." + (given ?? self.functions.overrides["stage"] ?? "development")
        let path = root["custom"]?["dotenv"]?["path"]?.text
        let loaded = existing(path.map { [$0] } ?? [own + ".local", own, ".env.local", ".env"])
        return root["useDotenv"] == nil ? loaded + names : names + loaded
    }

    /// Parses `NAME=VALUE` lines, with `export`, comments and quotes that may span lines.
    private static func parseDotenv(_ text: String) -> [String: String] {
        var (values, rest) = ([String: String](), text[...])
        while !rest.isEmpty {
            rest = rest.drop(while: \.isWhitespace)
            if rest.hasPrefix("export ") { rest = rest.dropFirst(7) }
            let name = rest.prefix { !"=:#".contains($0) && !$0.isNewline }
            rest = rest[name.endIndex...]
            if rest.first == "=" || rest.first == ":" {
                rest = rest.dropFirst().drop { $0.isWhitespace && !$0.isNewline }
                if let quote = rest.first, "'\"`".contains(quote),
                    let end = rest.dropFirst().firstIndex(of: quote)
                {
                    values[name.trimmed] = String(rest[..<end].dropFirst())
                    rest = rest[end...]
                } else {
                    values[name.trimmed] = rest.prefix { $0 != "#" && !$0.isNewline }.trimmed
                }
            }
            rest = rest.drop { !$0.isNewline }
        }
        return values
    }
}

extension TemplateEvaluator {
    /// Returns a variable of the process, or else of the `.env` files.
    ///
    /// A value in a file may refer to others as `$NAME`, `${NAME}` or `${NAME:-default}`.
    mutating func lookUpEnvironment(_ name: String, at node: YAMLNode, callers: [String] = [])
        throws(EvaluationError) -> String?
    {
        if let value = getenv(name) { return String(cString: value) }
        guard !callers.contains(name), let entry = self.service?.dotenv[name] else { return nil }
        guard callers.count < 16 else {
            throw EvaluationError(node, "the variables in \(entry.file) nest too deeply")
        }
        try self.consumeExpansionBudget(32 + entry.value.utf8.count, at: node)
        self.service?.usedDotenvFiles.insert(entry.file)
        var (result, rest) = ("", entry.value[...])
        while let character = rest.popFirst() {
            let hasBraces = rest.first == "{"
            guard character == "$", hasBraces || rest.first == "_" || rest.first?.isLetter == true
            else {
                result.append(
                    character == "\\" && rest.first == "$" ? rest.removeFirst() : character
                )
                continue
            }
            let key = rest.dropFirst(hasBraces ? 1 : 0).prefix {
                $0.isLetter || $0.isNumber || $0 == "_"
            }
            let tail = rest[key.endIndex...].prefix { hasBraces && $0 != "}" }
            rest = rest[tail.endIndex...].dropFirst(hasBraces ? 1 : 0)
            let value =
                try self.lookUpEnvironment(String(key), at: node, callers: callers + [name]) ?? ""
            try self.consumeExpansionBudget(value.utf8.count, at: node)
            result += value.isEmpty ? String(tail.drop { $0 == ":" }.dropFirst()) : value
        }
        return result
    }
}
