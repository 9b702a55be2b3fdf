import OperatingSystem

/// The user's shared AWS `config` and `credentials` files.
struct AWSProfiles {
    /// A section's settings; a nested one has a name such as `s3.endpoint_url`.
    typealias Settings = [String: String]

    /// The profiles by name; `default` is the one that the environment selects.
    private(set) var profiles: [String: Settings] = [:]
    /// The sections that a profile's setting `services` can name.
    private var services: [String: Settings] = [:]

    /// Far above any real file; it bounds the cost of a variable that names the wrong one.
    private static let fileBytesMax = 16 << 20

    init(of environment: ClientEnvironment) {
        func sections(_ variable: String, _ fallback: String) -> [String: Settings] {
            let path = environment[variable] ?? fallback
            let home = environment["HOME"] ?? ""
            return Self.readSections(at: path.hasPrefix("~/") ? home + path.dropFirst() : path)
        }
        for (title, settings) in sections("AWS_CONFIG_FILE", "~/.aws/config") {
            let kind = title.prefix { !$0.isWhitespace }
            let name = Self.trimming(title.dropFirst(kind.count)).filter { $0 != "\"" }
            switch kind {
            case "default": self.profiles["default", default: [:]].merge(settings) { old, _ in old }
            case "profile": self.profiles[name, default: [:]].merge(settings) { $1 }
            case "services": self.services[name] = settings
            default: break
            }
        }
        for (name, settings) in sections("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials") {
            self.profiles[name, default: [:]].merge(settings) { $1 }
        }
        let selected = environment["AWS_PROFILE"] ?? environment["AWS_DEFAULT_PROFILE"] ?? ""
        self.profiles["default"] = self.profiles[selected] ?? self.profiles["default"] ?? [:]
    }

    /// The endpoints of the selected profile, under the names of their variables.
    var endpointVariables: [String: String] {
        let selected = self.profiles["default"] ?? [:]
        var variables: [String: String] = [:]
        variables[ClientEnvironment.fallbackVariable] = selected["endpoint_url"]
        for (name, url) in self.services[selected["services"] ?? ""] ?? [:]
        where name.hasSuffix(".endpoint_url") {
            let service = name.prefix { $0 != "." }.uppercased()
            variables[ClientEnvironment.fallbackVariable + "_" + service] = url
        }
        return variables
    }

    /// A file that is missing, irregular or too large has no sections.
    private static func readSections(at path: String) -> [String: Settings] {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            status.st_size <= self.fileBytesMax, let bytes = readFileBytes(path)
        else { return [:] }
        var sections: [String: Settings] = [:]
        var title = ""
        // A setting without a value contains the indented ones after it.
        var parent: String?
        for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
            let text = self.trimming(line)
            if text.hasPrefix("[") {
                (title, parent) = (self.trimming(text.dropFirst().prefix { $0 != "]" }), nil)
                sections[title] = sections[title] ?? [:]
            } else if !text.hasPrefix("#"), !text.hasPrefix(";"),
                let sign = text.firstIndex(of: "=")
            {
                let name = self.trimming(text[..<sign]).lowercased()
                let value = self.trimming(text[sign...].dropFirst())
                if let parent, line.first?.isWhitespace == true {
                    sections[title]?[parent + "." + name] = value
                } else {
                    sections[title]?[name] = value
                    parent = value.isEmpty ? name : nil
                }
            }
        }
        return sections
    }

    private static func trimming(_ text: Substring) -> String {
        var rest = text.drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return String(rest)
    }
}
